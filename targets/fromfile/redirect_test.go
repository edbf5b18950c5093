package fromfile

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/workloads"
)

// A fleet is a cluster of servers of this test. Its nodes know each other as 10.0.0.N:7000, but it
// dials only their client addresses.
type fleet struct {
	cluster.Cluster
	t         *testing.T
	addresses []string
}

func (f fleet) Nodes() []cluster.Node          { return cluster.Names(len(f.addresses)) }
func (fleet) State(cluster.Node) cluster.State { return cluster.Running }
func (f fleet) Address(node cluster.Node) string {
	return f.addresses[slices.Index(f.Nodes(), node)]
}

func (f fleet) Dial(ctx context.Context, address string) (net.Conn, error) {
	if !slices.Contains(f.addresses, address) {
		f.t.Errorf("dialed %s, which is not a client address", address)
		return nil, errors.ErrUnsupported
	}
	return new(net.Dialer).DialContext(ctx, "tcp", address)
}

// target returns the target of a file with these keys, with its nodes placed in the fleet.
func (f fleet) target(keys string) harness.Target {
	f.t.Helper()
	target, err := Target(write(f.t, "name: store\nprogram: [stored]\n"+keys))
	if err != nil {
		f.t.Fatal(err)
	}
	peers := map[cluster.Node]string{}
	for i, node := range f.Nodes() {
		peers[node] = fmt.Sprintf("10.0.0.%d:7000", i+1)
	}
	for node, address := range peers {
		target.Program(cluster.Place{Node: node, Listen: address, Peers: peers})
	}
	return target
}

// client returns a client of n1.
func (f fleet) client(steps string) workloads.AnyClient {
	f.t.Helper()
	client, err := f.target("client: "+steps).Open(f.t.Context(), f, "n1")
	if err != nil {
		f.t.Fatal(err)
	}
	f.t.Cleanup(func() { client.Close() })
	return client.(workloads.AnyClient)
}

// outcomeOf performs an operation and describes its result as an answer would.
func outcomeOf(t *testing.T, client workloads.AnyClient, kind history.Kind, key string) string {
	t.Helper()
	output, err := client.Invoke(t.Context(), history.Operation{Kind: kind, Key: key, Input: history.Ints(5)})
	switch {
	case errors.Is(err, harness.ErrPrecondition):
		return "no"
	case harness.IsDefinite(err):
		return "fail"
	case err != nil:
		return "unknown"
	}
	return fmt.Sprint("ok ", output.Ints())
}

// serveRedis returns the address of a server that sends the line that respond returns for a
// command's key. It closes the connection if that is empty.
func serveRedis(t *testing.T, respond func(key string, asking bool) string) string {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	var serving sync.WaitGroup
	t.Cleanup(func() { listener.Close(); serving.Wait() })
	serving.Go(func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			serving.Go(func() { speakRedis(conn, respond) })
		}
	})
	return listener.Addr().String()
}

func speakRedis(conn net.Conn, respond func(key string, asking bool) string) {
	defer conn.Close()
	in := bufio.NewReader(conn)
	for asking := false; ; {
		var count, length int
		if _, err := fmt.Fscanf(in, "*%d\n", &count); err != nil {
			return
		}
		words := make([]string, count)
		for i := range words {
			if _, err := fmt.Fscanf(in, "$%d\n%s\n", &length, &words[i]); err != nil {
				return
			}
		}
		line := "+OK"
		if words[0] == "hello" {
			line = "" // as a server does that only borrows the protocol
		} else if words[0] != "ASKING" {
			line = respond(words[1], asking)
		}
		if line == "" {
			return
		}
		asking = words[0] == "ASKING"
		fmt.Fprint(conn, line, "\r\n")
	}
}

func TestRedisRedirects(t *testing.T) {
	first := map[string]string{
		"here": ":1", "moved": "-MOVED 1 10.0.0.2:7000", "named": "-MOVED 1 n2:7000", "ask": "-ASK 1 10.0.0.2:7000",
		"loop": "-MOVED 1 :7000", "outside": "-MOVED 1 10.0.0.9:7000", "other-port": "-MOVED 1 n2:22", "dead": "-MOVED 1 n3:7000",
		"broken": "-MOVED 1 n2:7000", "down": "-CLUSTERDOWN The cluster is down", "again": "-TRYAGAIN Multiple keys request",
		"script": "-CLUSTERDOWN The cluster is down script: 5f2c, on @user_script:2.", "error": "-ERR what",
	}
	nodes := fleet{t: t, addresses: []string{
		serveRedis(t, func(key string, _ bool) string { return first[key] }),
		serveRedis(t, func(key string, asking bool) string {
			switch {
			case key == "broken":
				return ""
			case asking != (key == "ask"):
				return "-ERR ASKING is wrong"
			}
			return ":2"
		}),
		"127.0.0.1:1",
	}}
	client := nodes.client(`{read: {redis: [GET, "{{.Key}}"]}, dequeue: {redis: [LPOP, "{{.Key}}"], redirects: false}}`)
	for _, test := range [][2]string{
		{"moved", "ok [2]"}, {"here", "ok [1]"}, {"named", "ok [2]"}, {"ask", "ok [2]"}, {"moved", "ok [2]"},
		{"loop", "fail"}, {"outside", "fail"}, {"other-port", "fail"}, {"dead", "fail"}, {"down", "fail"}, {"again", "fail"},
		{"broken", "unknown"}, {"script", "unknown"}, {"error", "unknown"},
	} {
		if got := outcomeOf(t, client, history.Read, test[0]); got != test[1] {
			t.Errorf("%s: %s, want %s", test[0], got, test[1])
		}
	}
	if got := outcomeOf(t, client, history.Dequeue, "moved"); got != "fail" {
		t.Errorf("without redirects: %s, want fail", got)
	}
	target := nodes.target(`client: [ask]` + "\n" + `leader: {redis: [GET, moved]}`)
	if leaders, err := target.Leaderships(t.Context(), nodes); len(leaders) != 1 || leaders[0].Node != "n2" {
		t.Errorf("leaders %v, %v; a node that redirects does not lead", leaders, err)
	}
}

func serveHTTP(t *testing.T, handler http.HandlerFunc) string {
	t.Helper()
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)
	return server.Listener.Addr().String()
}

func TestHTTPRedirects(t *testing.T) {
	nodes := fleet{t: t, addresses: []string{
		serveHTTP(t, func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path == "/here" {
				fmt.Fprint(w, 1)
				return
			}
			var status int
			var location string
			if _, err := fmt.Sscanf(r.URL.RawQuery, "%d,%s", &status, &location); err == nil {
				w.Header().Set("Location", strings.Replace(location, "LOOP", r.URL.RequestURI(), 1))
			}
			w.WriteHeader(status)
		}),
		serveHTTP(t, func(w http.ResponseWriter, r *http.Request) {
			body, _ := io.ReadAll(r.Body)
			if r.URL.Path == "/broken" {
				panic(http.ErrAbortHandler)
			}
			if got := fmt.Sprint(r.Method, " ", r.URL, " ", string(body), " ", r.Header["Token"]); got != "POST /there?x=1 take [secret]" {
				t.Errorf("n2 received %s", got)
			}
			fmt.Fprint(w, 2)
		}),
		"127.0.0.1:1",
	}}
	client := nodes.client(`{dequeue: {http: "POST /?{{.Key}}", body: take, headers: {Token: secret}}, read: {http: "GET /?{{.Key}}", redirects: false}}`)
	for key, want := range map[string]string{
		"307,http://10.0.0.2:7000/there?x=1": "ok [2]", "308,http://n2:7000/there?x=1": "ok [2]", "307,/here": "ok [1]",
		"307,LOOP": "fail", "307,http://elsewhere.invalid/": "fail", "307,https://n2:7000/": "fail", "307,http://n3:7000/": "fail",
		"307,http://n2:7000/broken": "unknown", "302,/here": "unknown", "303,/here": "unknown", "307,": "unknown",
	} {
		if got := outcomeOf(t, client, history.Dequeue, key); got != want {
			t.Errorf("%s: %s, want %s", key, got, want)
		}
	}
	if got := outcomeOf(t, client, history.Read, "307,/here"); got != "unknown" {
		t.Errorf("without redirects: %s, want unknown", got)
	}
}

func TestFollowSeesTheOperation(t *testing.T) {
	serve := func(id int) string {
		return serveHTTP(t, func(w http.ResponseWriter, r *http.Request) {
			switch where, asked := strings.CutPrefix(r.URL.Path, "/where/read/"); {
			case where == "missing":
				w.WriteHeader(http.StatusNotFound)
			case asked:
				fmt.Fprint(w, where)
			default:
				fmt.Fprint(w, id, len(r.URL.Path)-1)
			}
		})
	}
	client := fleet{t: t, addresses: []string{serve(1), serve(2)}}.client(`{follow: {http: "GET /where/{{.Op}}/{{.Key}}"}, read: {http: "GET /{{.Key}}"}}`)
	for key, want := range map[string]string{"n1": "ok [1 2]", "n2": "ok [2 2]", "10.0.0.2:7000": "ok [2 13]", "10.0.0.9:7000": "fail", "missing": "fail"} {
		if got := outcomeOf(t, client, history.Read, key); got != want {
			t.Errorf("%s: %s, want %s", key, got, want)
		}
	}
}

func TestErrorRepliesInAnswers(t *testing.T) {
	nodes := fleet{t: t, addresses: []string{serveRedis(t, func(key string, _ bool) string {
		return map[string]string{"free": "+OK", "taken": "-BUSYKEY exists", "replica": "-READONLY replica", "odd": "-ERR odd"}[key]
	})}}
	client := nodes.client(`{
  acquire: {redis: [LOCK, "{{.Key}}"], answer: '{{if hasPrefix "BUSYKEY" .Error}}no{{else if not .Error}}ok{{end}}'},
  release: {redis: [UNLOCK, "{{.Key}}"], answer: '{{if .Reply}}ok{{else}}no{{end}}'}}`)
	for key, want := range map[string][2]string{
		"free": {"ok []", "ok []"}, "taken": {"no", "unknown"}, "replica": {"fail", "fail"}, "odd": {"unknown", "unknown"}, "broken": {"unknown", "unknown"},
	} {
		if got := [2]string{outcomeOf(t, client, history.Acquire, key), outcomeOf(t, client, history.Release, key)}; got != want {
			t.Errorf("%s: %q, want %q", key, got, want)
		}
	}
	_, err := Target(write(t, `{name: s, program: [s], client: {acquire: {redis: [LOCK], answer: '{{if contains "BUSY" .Error}}no{{else}}ok{{end}}'}}}`))
	if err == nil || !strings.Contains(err.Error(), "for any error reply") {
		t.Errorf("an answer that accepts every error: %v", err)
	}
}
