package reported

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/rashomontest"
)

var errMissing = errors.New("no such key")

// A client speaks the API of package kv to the node at an address.
type client string

func dial(_ context.Context, address string) (rashomontest.Client, error) {
	return client(address), nil
}

// Each request has its own connection, so that net/http never repeats one.
var web = &http.Client{Transport: &http.Transport{DisableKeepAlives: true}, Timeout: 10 * time.Second}

func (c client) do(ctx context.Context, method, path, body string) (string, error) {
	request, err := http.NewRequestWithContext(ctx, method, "http://"+string(c)+path, strings.NewReader(body))
	if err != nil {
		return "", err
	}
	response, err := web.Do(request)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	reply, err := io.ReadAll(response.Body)
	switch {
	case err != nil:
		return "", err
	case response.StatusCode == http.StatusNotFound:
		return "", errMissing
	case response.StatusCode == http.StatusServiceUnavailable:
		return "", rashomontest.Definite(errors.New(string(reply)))
	case response.StatusCode != http.StatusOK:
		return "", fmt.Errorf("%s: %s", response.Status, reply)
	}
	return string(reply), nil
}

func (c client) Read(ctx context.Context, key string) (value int64, found bool, err error) {
	reply, err := c.do(ctx, http.MethodGet, "/kv/"+key, "")
	if errors.Is(err, errMissing) {
		return 0, false, nil
	}
	if err != nil {
		return 0, false, err
	}
	value, err = strconv.ParseInt(reply, 10, 64)
	if err != nil {
		return 0, false, rashomontest.Corrupt(reply)
	}
	return value, true, nil
}

func (c client) Write(ctx context.Context, key string, value int64) error {
	_, err := c.do(ctx, http.MethodPut, "/kv/"+key, strconv.FormatInt(value, 10))
	return err
}

func (client) Close() error { return nil }

func leads(ctx context.Context, address string) (bool, error) {
	reply, err := client(address).do(ctx, http.MethodGet, "/status", "")
	if err != nil {
		return false, err
	}
	var status struct{ Leader bool }
	err = json.Unmarshal([]byte(reply), &status)
	return status.Leader, err
}
