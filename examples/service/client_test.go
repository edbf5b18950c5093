package service_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"syscall"

	"github.com/rashomon-io/rashomon/rashomontest"
)

// A client sends requests to one server. An error means that the outcome is unknown.
type client struct {
	url  string
	http *http.Client
}

func dial(_ context.Context, address string) (rashomontest.Client, error) {
	return client{"http://" + address + "/", &http.Client{Transport: &http.Transport{}}}, nil
}

func (c client) Read(ctx context.Context, key string) (value int64, found bool, err error) {
	status, reply, err := c.do(ctx, http.MethodGet, key)
	if err != nil || status == http.StatusNotFound {
		return 0, false, err
	}
	if value, err = strconv.ParseInt(reply, 10, 64); err != nil {
		return 0, false, rashomontest.Corrupt(reply)
	}
	return value, true, nil
}

func (c client) Write(ctx context.Context, key string, value int64) error {
	_, _, err := c.do(ctx, http.MethodPut, fmt.Sprintf("%s?value=%d", key, value))
	return err
}

func (c client) CompareAndSet(ctx context.Context, key string, expected, value int64) (swapped bool, err error) {
	status, _, err := c.do(ctx, http.MethodPut, fmt.Sprintf("%s?value=%d&expected=%d", key, value, expected))
	return status == http.StatusOK, err
}

func (c client) Close() error {
	c.http.CloseIdleConnections()
	return nil
}

func (c client) do(ctx context.Context, method, path string) (status int, reply string, err error) {
	request, err := http.NewRequestWithContext(ctx, method, c.url+path, nil)
	if err != nil {
		return 0, "", err
	}
	response, err := c.http.Do(request)
	if errors.Is(err, syscall.ECONNREFUSED) {
		return 0, "", rashomontest.Definite(err)
	} else if err != nil {
		return 0, "", err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if response.StatusCode >= http.StatusInternalServerError {
		err = fmt.Errorf("%s: %s", response.Status, text)
	}
	return response.StatusCode, string(text), err
}
