package rashomontest_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/rashomontest"
)

// store describes a Go server that serves GET and PUT on /KEY.
var store = rashomontest.System{
	Package: "../examples/files/gostore",
	Args: func(n rashomontest.Node) []string {
		return []string{"-id", n.Name, "-listen", n.Listen, "-dir", n.Data, "-peers", n.JoinPeers(",", "%s=%s")}
	},
	Dial: func(_ context.Context, address string) (rashomontest.Client, error) {
		return client{"http://" + address + "/", &http.Client{Transport: &http.Transport{}, CheckRedirect: keepMethod}}, nil
	},
	NoFailover: true, // it has no leader
}

// keepMethod stops at a redirect that would turn a write into a GET, which succeeds without writing.
func keepMethod(next *http.Request, via []*http.Request) error {
	if next.Method != via[0].Method || len(via) >= 10 {
		return http.ErrUseLastResponse
	}
	return nil
}

// A client has Read and Write, so the store is tested as a set of registers.
type client struct {
	url  string
	http *http.Client
}

func (c client) Read(ctx context.Context, key string) (value int64, found bool, err error) {
	status, body, err := c.do(ctx, http.MethodGet, key, "")
	if status == http.StatusNotFound {
		return 0, false, nil
	} else if err != nil {
		return 0, false, err
	}
	if value, err = strconv.ParseInt(body, 10, 64); err != nil {
		return 0, false, rashomontest.Corrupt(body)
	}
	return value, true, nil
}

func (c client) Write(ctx context.Context, key string, value int64) error {
	_, _, err := c.do(ctx, http.MethodPut, key, strconv.FormatInt(value, 10))
	return err
}

func (c client) Close() error {
	c.http.CloseIdleConnections()
	return nil
}

func (c client) do(ctx context.Context, method, key, body string) (status int, reply string, err error) {
	request, err := http.NewRequestWithContext(ctx, method, c.url+key, strings.NewReader(body))
	if err != nil {
		return 0, "", err
	}
	response, err := c.http.Do(request)
	if err != nil {
		return 0, "", err
	}
	text, err := io.ReadAll(response.Body)
	if response.StatusCode >= http.StatusMultipleChoices {
		err = errors.New(response.Status)
	}
	return response.StatusCode, string(text), errors.Join(err, response.Body.Close())
}

// huntStore would be called TestStore in a test file.
func huntStore(t *testing.T) { rashomontest.Hunt(t, store) }

// This is a complete test of a key-value store with an HTTP API.
func Example() {
	_ = huntStore // go test calls it

	target, err := store.Target()
	fmt.Println(target.Name, err)
	// Output: gostore <nil>
}
