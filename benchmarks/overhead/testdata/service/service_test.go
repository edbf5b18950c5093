package main

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"strconv"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/rashomontest"
	_ "github.com/rashomon-io/rashomon/rashomontest/containers"
)

func TestPartitions(t *testing.T) { rashomontest.Run(t, system("partition")) }
func TestKills(t *testing.T)      { rashomontest.Run(t, system("kill")) }
func TestClocks(t *testing.T)     { rashomontest.Run(t, system("clock,pause")) }

func system(faults string) rashomontest.System {
	store := rashomontest.Role{
		Name: "store", Nodes: 1, Dependency: true, Image: os.Getenv("REDIS_IMAGE"), Port: 6379,
		Args: func(n rashomontest.Node) []string {
			return []string{"redis-server", "--dir", n.Data, "--appendonly", "yes", "--protected-mode", "no"}
		},
	}
	api := rashomontest.Role{
		Name: "api", Nodes: 3, Package: ".",
		Args: func(n rashomontest.Node) []string { return []string{n.Listen, n.PeersOf("store")[0].Address} },
	}
	return rashomontest.System{
		Name: "service", Roles: []rashomontest.Role{store, api}, NoFailover: true,
		Faults: faults, Duration: 4 * time.Second, Rate: 50,
		Dial: func(_ context.Context, address string) (rashomontest.Client, error) { return client(address), nil },
	}
}

// A client is the address of a node.
type client string

func (c client) do(ctx context.Context, method, path string) (reply string, found bool, err error) {
	request, err := http.NewRequestWithContext(ctx, method, "http://"+string(c)+"/"+path, nil)
	if err != nil {
		return "", false, err
	}
	request.Close = true
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return "", false, err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if response.StatusCode >= http.StatusInternalServerError {
		err = fmt.Errorf("%s: %s", response.Status, text)
	}
	return string(text), response.StatusCode == http.StatusOK, err
}

func (c client) Read(ctx context.Context, key string) (int64, bool, error) {
	reply, found, err := c.do(ctx, http.MethodGet, key)
	if err != nil || !found {
		return 0, false, err
	}
	value, err := strconv.ParseInt(reply, 10, 64)
	return value, true, err
}

func (c client) Write(ctx context.Context, key string, value int64) error {
	_, _, err := c.do(ctx, http.MethodPut, fmt.Sprintf("%s/%d", key, value))
	return err
}

func (client) Close() error { return nil }
