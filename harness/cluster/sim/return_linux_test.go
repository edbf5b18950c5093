//go:build amd64 || arm64

package sim

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/nemesis"
	"github.com/rashomon-io/rashomon/workloads"
)

// The planted bugs of a mirroredServer.
const (
	trustsEmptyDisk = "takes a missing file for a missing key"
	resolvesOnce    = "resolves its peer's name only once"
)

// A mirroredServer is a store for a storeClient. Its node n1 has a file for each key. Its node n2 has a copy of
// each, and forwards the requests of clients to n1.
type mirroredServer struct {
	bug  string
	at   cluster.Place
	peer storeClient
	mu   sync.Mutex
}

func serveMirrored(at cluster.Place, bug string) error {
	peer := at.Peers[map[cluster.Node]cluster.Node{"n1": "n2", "n2": "n1"}[at.Node]]
	if bug == resolvesOnce {
		resolved, err := net.ResolveTCPAddr("tcp", peer)
		exitOn(err)
		peer = resolved.String()
	}
	return http.ListenAndServe(at.Listen, &mirroredServer{bug: bug, at: at, peer: storeClient{peer, &http.Client{Transport: &http.Transport{}}}})
}

func (s *mirroredServer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	value, found := "", false
	if err == nil {
		value, found, err = s.do(r.Context(), r.Method, r.URL.Path[1:], string(body))
	}
	if err != nil {
		w.WriteHeader(http.StatusBadGateway)
	} else if !found {
		w.WriteHeader(http.StatusNotFound)
	}
	io.WriteString(w, value)
}

func (s *mirroredServer) do(ctx context.Context, method, key, body string) (value string, found bool, err error) {
	const copyPrefix = "copy-"
	primary := s.at.Node == "n1"
	if !primary && !strings.HasPrefix(key, copyPrefix) {
		return s.peer.do(ctx, method, key, body)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	file := filepath.Join(s.at.Data, key)
	stored, _ := os.ReadFile(file)
	value, found = string(stored), len(stored) > 0
	if primary && (method == http.MethodPut || !found && s.bug != trustsEmptyDisk) {
		value, found, err = s.peer.do(context.WithoutCancel(ctx), method, copyPrefix+key, body)
	}
	if err == nil && method == http.MethodPut {
		return "", true, os.WriteFile(file, []byte(body), 0o600)
	}
	return value, found, err
}

func mirroredTrial(t *testing.T, bug, faults string) harness.Trial {
	schedule, err := nemesis.Parse(faults, time.Second)
	must(t, err)
	return harness.Trial{
		Target: harness.Target{
			Name: "mirrored", Lacks: []history.Kind{history.CompareAndSet}, NoFailover: true, Services: cluster.Services{HostNames: true},
			Program: func(cluster.Place) cluster.Program {
				return cluster.Program{Main: func(at cluster.Place) error { return serveMirrored(at, bug) }}
			},
			Open: func(_ context.Context, c cluster.Cluster, node cluster.Node) (harness.Client, error) {
				return storeClient{c.ClientAddress(node, ""), &http.Client{Transport: &http.Transport{}}}, nil
			},
		},
		World: World(), Workload: workloads.Register{}, Nemesis: schedule, Nodes: 2, Seed: 1, Dir: filepath.Join(t.TempDir(), "run"),
		Rate: 100, Quiet: time.Second, Duration: 3 * time.Second, Recovery: time.Second,
	}
}

func TestNodeReturnsChanged(t *testing.T) {
	wantProcesses(t)
	for _, test := range []struct {
		bug, faults string
		want        checker.Verdict
		coverage    string
	}{
		{"", "wipe:n1", checker.Valid, "bytes dropped"},
		{trustsEmptyDisk, "wipe:n1", checker.Invalid, "bytes dropped"},
		{trustsEmptyDisk, "newip:n1", checker.Valid, "3 nodes restarted with a new IP address"},
		{"", "newip:all", checker.Valid, "6 nodes restarted with a new IP address"},
		{resolvesOnce, "newip:n1", checker.Invalid, "a new IP address"},
		{resolvesOnce, "wipe:n1", checker.Valid, "bytes dropped"},
	} {
		_, result, err := harness.Run(t.Context(), mirroredTrial(t, test.bug, test.faults))
		must(t, err)
		if result.Verdict != test.want || !strings.Contains(fmt.Sprint(result.Coverage), test.coverage) {
			t.Errorf("%+v: got %s with %v and the coverage %v", test, result.Verdict, result.Violations, result.Coverage)
		}
	}
}

func TestNewIPNeedsHostNames(t *testing.T) {
	trial := mirroredTrial(t, "", "newip")
	trial.Target.Services.HostNames = false
	_, _, err := harness.Run(t.Context(), trial)
	if !strings.Contains(fmt.Sprint(err), "set System.HostNames") {
		t.Errorf("got %v", err)
	}
}
