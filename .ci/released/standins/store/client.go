// Package mystore is the client that early READMEs leave to the reader. It talks to examples/files/gostore.
package mystore

import (
	"context"
	"errors"
	"io"
	"net/http"
	"strconv"
	"strings"

	"github.com/rashomon-io/rashomon/harness"
)

// A Client sends requests to one node.
type Client struct {
	url  string
	http *http.Client
}

// Dial returns a client of the node at an address.
func Dial(address string) (*Client, error) {
	return &Client{"http://" + address + "/", &http.Client{Transport: &http.Transport{}}}, nil
}

// Read returns the value of a key.
func (c *Client) Read(ctx context.Context, key string) (value int64, found bool, err error) {
	status, body, err := c.do(ctx, http.MethodGet, key, "")
	if status == http.StatusNotFound {
		return 0, false, nil
	}
	if err != nil {
		return 0, false, err
	}
	value, err = strconv.ParseInt(body, 10, 64)
	return value, true, err
}

// Write sets the value of a key.
func (c *Client) Write(ctx context.Context, key string, value int64) error {
	_, _, err := c.do(ctx, http.MethodPut, key, strconv.FormatInt(value, 10))
	return err
}

// CompareAndSet always fails, because the store lacks it.
func (*Client) CompareAndSet(context.Context, string, int64, int64) (bool, error) {
	return false, harness.Definite(errors.ErrUnsupported)
}

// Close closes the client's connections.
func (c *Client) Close() error {
	c.http.CloseIdleConnections()
	return nil
}

func (c *Client) do(ctx context.Context, method, key, body string) (status int, reply string, err error) {
	request, err := http.NewRequestWithContext(ctx, method, c.url+key, strings.NewReader(body))
	if err != nil {
		return 0, "", err
	}
	response, err := c.http.Do(request)
	if err != nil {
		return 0, "", err
	}
	defer func() { _ = response.Body.Close() }()
	text, err := io.ReadAll(response.Body)
	if response.StatusCode != http.StatusOK {
		err = errors.New(response.Status)
	}
	return response.StatusCode, string(text), err
}
