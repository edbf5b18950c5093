//go:build amd64 || arm64

package sim

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/nemesis"
	"github.com/rashomon-io/rashomon/workloads"
)

// A storeClient is a client of examples/files/gostore.
type storeClient struct {
	address string
	http    *http.Client
}

func (c storeClient) do(ctx context.Context, method, key, body string) (text string, found bool, err error) {
	request, err := http.NewRequestWithContext(ctx, method, "http://"+c.address+"/"+key, strings.NewReader(body))
	if err != nil {
		return "", false, err
	}
	reply, err := c.http.Do(request)
	if err != nil {
		return "", false, err
	}
	defer reply.Body.Close()
	if reply.StatusCode >= http.StatusInternalServerError {
		return "", false, errors.New(reply.Status)
	}
	read, err := io.ReadAll(reply.Body)
	return strings.TrimSpace(string(read)), reply.StatusCode != http.StatusNotFound, err
}

func (c storeClient) Read(ctx context.Context, key string) (int64, bool, error) {
	text, found, err := c.do(ctx, http.MethodGet, key, "")
	if err != nil || !found {
		return 0, false, err
	}
	value, err := strconv.ParseInt(text, 10, 64)
	return value, true, err
}

func (c storeClient) Write(ctx context.Context, key string, value int64) error {
	_, _, err := c.do(ctx, http.MethodPut, key, fmt.Sprint(value))
	return err
}

func (storeClient) CompareAndSet(context.Context, string, int64, int64) (bool, error) {
	return false, harness.Definite(errors.ErrUnsupported)
}

func (c storeClient) Close() error {
	c.http.CloseIdleConnections()
	return nil
}

// tryStore runs a trial of the example store with power losses.
func tryStore(t *testing.T, syncs bool) (recorded []byte, violations int) {
	faults, err := nemesis.Parse("powerloss:all", time.Second)
	must(t, err)
	dir := filepath.Join(t.TempDir(), "run")
	_, result, err := harness.Run(t.Context(), harness.Trial{
		World: World(), Workload: workloads.Register{}, Nemesis: faults, Nodes: 3, Rate: 50, Duration: 5 * time.Second, Seed: 1, Dir: dir,
		Target: harness.Target{
			Name: "gostore", Lacks: []history.Kind{history.CompareAndSet}, NoFailover: true,
			Program: func(p cluster.Place) cluster.Program {
				peers := fmt.Sprintf("n1=%s,n2=%s,n3=%s", p.Peers["n1"], p.Peers["n2"], p.Peers["n3"])
				return cluster.Program{Package: "../../../examples/files/gostore", Args: []string{"-id", p.Node, "-listen", p.Listen, "-peers", peers, fmt.Sprint("-sync=", syncs)}}
			},
			Open: func(_ context.Context, c cluster.Cluster, node cluster.Node) (harness.Client, error) {
				return storeClient{c.Address(node), &http.Client{Transport: &http.Transport{}}}, nil
			},
		},
	})
	must(t, err)
	recorded, err = os.ReadFile(filepath.Join(dir, "history.jsonl"))
	must(t, err)
	return recorded, len(result.Violations)
}

func TestProgramTrials(t *testing.T) {
	wantProcesses(t)
	if recorded, violations := tryStore(t, true); violations > 0 || bytes.Count(recorded, []byte(`"ok"`)) < 50 {
		t.Errorf("the correct store has %d violations in:\n%.2000s", violations, recorded)
	}
	if _, violations := tryStore(t, false); violations == 0 {
		t.Error("the store that does not sync has no violation")
	}
}

// The harness must not add arguments to a Program.Main, which the simulation would refuse.
func TestMainStartsInTrial(t *testing.T) {
	wantProcesses(t)
	_, _, err := harness.Run(t.Context(), harness.Trial{
		World: World(), Workload: workloads.Register{}, Nodes: 1, Seed: 1, Dir: filepath.Join(t.TempDir(), "run"),
		Target: harness.Target{
			Name: "failing",
			Program: func(cluster.Place) cluster.Program {
				return cluster.Program{Main: func(cluster.Place) error { return errors.New("main was called") }}
			},
			Ready: func(context.Context, cluster.Cluster) error { return errors.New("not ready") },
			Open: func(_ context.Context, c cluster.Cluster, node cluster.Node) (harness.Client, error) {
				return storeClient{c.Address(node), &http.Client{}}, nil
			},
		},
	})
	if err == nil || !strings.Contains(err.Error(), "main was called") {
		t.Errorf("got %v", err)
	}
}
