package raft

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"regexp"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
)

// Target returns a cluster of servers. It needs no Ready, because the warm-up waits for answers.
func Target(localReads bool) harness.Target {
	serve := func(p cluster.Place) error {
		peers := map[string]Peer{}
		for node, ports := range p.Public {
			peers[node] = Peer{HTTPAddr: p.Peers[node], RaftAddr: ports["raft"]}
		}
		return Serve(Config{
			ID: p.Node, Dir: p.Data, HTTPAddr: p.Listen, RaftAddr: p.Ports["raft"].Listen, Peers: peers, LocalReads: localReads,
		})
	}
	return harness.Target{
		Name: "raft", Ports: []string{"raft"}, Elected: regexp.MustCompile(`election won: term=(\d+)`),
		Program: func(cluster.Place) cluster.Program { return cluster.Program{Main: serve} },
		Open: func(_ context.Context, c cluster.Cluster, node cluster.Node) (harness.Client, error) {
			return client{"http://" + c.Address(node), &http.Client{Transport: &http.Transport{}, CheckRedirect: keepMethod}}, nil
		},
	}
}

// keepMethod stops at a redirect that would turn a write into a GET, which succeeds without writing.
func keepMethod(next *http.Request, via []*http.Request) error {
	if next.Method != via[0].Method || len(via) >= 10 {
		return http.ErrUseLastResponse
	}
	return nil
}

type client struct {
	url  string
	http *http.Client
}

func (c client) Close() error { c.http.CloseIdleConnections(); return nil }

func (c client) do(ctx context.Context, request Request) (before Response, err error) {
	body, _ := json.Marshal(request) // it has only strings and integers
	post, err := http.NewRequestWithContext(ctx, http.MethodPost, c.url, bytes.NewReader(body))
	if err != nil {
		return before, err
	}
	reply, err := c.http.Do(post)
	if err != nil {
		return before, err
	}
	defer reply.Body.Close()
	switch reply.StatusCode {
	case http.StatusOK:
		err = json.NewDecoder(reply.Body).Decode(&before)
	case http.StatusMisdirectedRequest:
		err = harness.Definite(errors.New("no leader"))
	default:
		err = errors.New(reply.Status)
	}
	return before, err
}

func (c client) Read(ctx context.Context, key string) (int64, bool, error) {
	before, err := c.do(ctx, Request{Op: "get", Key: key})
	return before.Value, before.Found, err
}

func (c client) Write(ctx context.Context, key string, value int64) error {
	_, err := c.do(ctx, Request{Op: "put", Key: key, Value: value})
	return err
}

func (c client) CompareAndSet(ctx context.Context, key string, old, value int64) (bool, error) {
	before, err := c.do(ctx, Request{Op: "cas", Key: key, Old: old, Value: value})
	return before.Found && before.Value == old, err
}
