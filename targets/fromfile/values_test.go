package fromfile

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/process"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/corrupt"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/workloads"
)

func isCorrupt(err error) bool { return errors.As(err, new(*corrupt.Error)) }

// readWith binds the register workload to client and returns the error of one read.
func readWith(t *testing.T, client harness.Client, size int) error {
	t.Helper()
	if size > 0 {
		if err := client.(harness.PayloadClient).UsePayloads("register", codecOf(t, size)); err != nil {
			t.Fatal(err)
		}
	}
	invoke, err := workloads.Register{}.Bind(client)
	if err != nil {
		t.Fatal(err)
	}
	_, err = invoke(t.Context(), history.Operation{Kind: history.Read, Key: "k"})
	return err
}

func codecOf(t *testing.T, size int) harness.ValueCodec {
	t.Helper()
	codec, err := harness.NewValueCodec(size)
	if err != nil {
		t.Fatal(err)
	}
	return codec
}

func TestOnlyCompleteSuccessfulRepliesAreCorrupt(t *testing.T) {
	framed := func(status int, body string) string {
		return fmt.Sprintf("HTTP/1.1 %d X\r\nContent-Length: %d\r\n\r\n%s", status, len(body), body)
	}
	const unframed = "HTTP/1.0 200 OK\r\n\r\n"
	half := codecOf(t, 64).Encode(7)[:32]
	for _, test := range []struct {
		name, answer, response string
		size                   int
		corrupt                bool
	}{
		{"garbage", "", framed(200, "x12"), 0, true},
		{"trailing garbage", "", framed(200, "12}"), 0, true},
		{"two values", "", framed(200, "1 2"), 0, true},
		{"garbage in a field", "ok {{.Reply.v}}", framed(200, `{"v":"x12"}`), 0, true},
		{"garbage instead of JSON", "ok {{.Reply.v}}", framed(200, "x12"), 0, true},
		{"broken base64", "ok {{unbase64 .Reply.v}}", framed(200, `{"v":"%%"}`), 0, true},
		{"unframed garbage", "", unframed + "x12", 0, true},
		{"truncated payload", "", framed(200, half), 64, true},
		{"integer instead of a payload", "", framed(200, "7"), 64, true},
		{"error reply", "ok {{.Reply}}", framed(500, "internal error"), 0, false},
		{"error reply instead of JSON", "ok {{.Reply.v}}", framed(503, "busy"), 0, false},
		{"JSON of another shape", "ok {{index .Reply.kvs 0}}", framed(200, "{}"), 0, false},
		{"short body", "", "HTTP/1.1 200 OK\r\nContent-Length: 64\r\n\r\n" + half, 64, false},
		{"unframed short payload", "", unframed + half, 64, false},
		{"unframed short JSON", "ok {{.Reply.v}}", unframed + `{"v": 1`, 0, false},
	} {
		t.Run(test.name, func(t *testing.T) {
			server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
				conn, _, err := http.NewResponseController(w).Hijack()
				if err != nil {
					t.Error(err)
					return
				}
				defer conn.Close()
				fmt.Fprint(conn, test.response)
			}))
			defer server.Close()
			client := open(t, server, fmt.Sprintf(`{read: {http: GET /, answer: %q}, write: {http: PUT /}}`, test.answer))
			if err := readWith(t, client, test.size); err == nil || isCorrupt(err) != test.corrupt {
				t.Errorf("got %v (corrupt: %t), want an error (corrupt: %t)", err, isCorrupt(err), test.corrupt)
			}
		})
	}
}

func TestCorruptAnswersOfPrograms(t *testing.T) {
	payload := codecOf(t, 64).Encode(7)
	for _, test := range []struct {
		answer       string
		size         int
		ok, corrupts bool
	}{
		{`"ok","value":7`, 0, true, false},
		{`"ok","value":"x7"`, 0, false, true},
		{`"ok","value":x7`, 0, false, true},
		{`"ok","value":"\ufffd"`, 0, false, true},
		{`"unknown","value":"x7"`, 0, false, false},
		{`"ok","value":null`, 64, true, false},
		{`"ok","value":"` + payload + `"`, 64, true, false},
		{`"ok","value":["` + payload + `"]`, 64, true, false},
		{`"ok","value":"` + payload[:40] + `"`, 64, false, true},
		{`"ok","value":7`, 64, false, true},
	} {
		const script = `read -r _; echo '{"id":1,"outcome":"ok"}'; read -r _; printf '{"id":2,"outcome":%s}\n' "$0"; read -r _`
		all := &programs{command: []string{"/bin/sh", "-c", script, test.answer}}
		client := all.open(request{Op: opening})
		if err := readWith(t, client, test.size); (err == nil) != test.ok || isCorrupt(err) != test.corrupts {
			t.Errorf("%s with size %d: %v (corrupt: %t)", test.answer, test.size, err, isCorrupt(err))
		}
		client.Close()
	}
}

// storeTrial returns a trial of an HTTP register store. The store passes every value that it
// serves through alter, with the number of such reads so far and the value that it replaced.
func storeTrial(t *testing.T, alter func(reads int, value, previous string) string) harness.Trial {
	t.Helper()
	var mu sync.Mutex
	values, previous, reads := map[string]string{}, map[string]string{}, 0
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		mu.Lock()
		defer mu.Unlock()
		switch key := r.URL.Path; {
		case err != nil:
			w.WriteHeader(http.StatusBadRequest)
		case r.Method == http.MethodPut:
			previous[key], values[key] = values[key], string(body)
		case values[key] == "":
			w.WriteHeader(http.StatusNotFound)
		default:
			reads++
			fmt.Fprint(w, alter(reads, values[key], previous[key]))
		}
	}))
	t.Cleanup(server.Close)
	target, err := Target(write(t, fmt.Sprintf(`
name: store
program: [sleep, "600"]
client:
  read: {http: "GET /{{.Key}}", address: %[1]q}
  write: {http: "PUT /{{.Key}}", body: "{{.Value}}", address: %[1]q}
`, server.Listener.Addr())))
	if err != nil {
		t.Fatal(err)
	}
	target.Ready = func(context.Context, cluster.Cluster) error { return nil }
	return harness.Trial{
		Target: target, World: process.World(), Workload: workloads.Register{Keys: 1, KeyLife: time.Hour}, Dir: t.TempDir(), Seed: 1,
		Nodes: 1, Concurrency: 2, Rate: 1000, Operations: 200, Quiet: time.Minute, Recovery: time.Millisecond, Timeout: time.Minute,
	}
}

func TestTrialsOfCorruptingStores(t *testing.T) {
	testtier.RealTime(t, "runs servers as processes")
	for _, test := range []struct {
		name  string
		size  int
		alter func(reads int, value, previous string) string
		shows string // empty if the store is correct
	}{
		{"correct", 4096, func(_ int, value, _ string) string { return value }, ""},
		{"garbage", 0, func(reads int, value, _ string) string {
			if reads%20 == 0 {
				return "x" + value
			}
			return value
		}, `want an integer, got "x`},
		{"always truncates", 4096, func(_ int, value, _ string) string { return value[:1024] }, "first 1024 of the 4096 bytes"},
		{"tears", 4096, func(reads int, value, previous string) string {
			if reads%10 == 0 && previous != "" {
				return value[:2048] + previous[2048:]
			}
			return value
		}, "differ from the 4096 bytes"},
	} {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel()
			trial := storeTrial(t, test.alter)
			trial.ValueSize, trial.FailFast = test.size, true
			run, result, err := harness.Run(t.Context(), trial)
			if err != nil {
				t.Fatal(err)
			}
			if again, err := trial.Replay(run.Dir); err != nil || again.ValueSize != test.size || run.Manifest.ValueSize != test.size {
				t.Errorf("recorded size %d, replayed size %d: %v", run.Manifest.ValueSize, again.ValueSize, err)
			}
			if test.shows == "" {
				if result.Verdict != checker.Valid || result.Vacuous != "" {
					t.Fatalf("%s: %s%s %v", result.Verdict, result.Reason, result.Vacuous, result.Violations)
				}
				return
			}
			if len(result.Violations) == 0 || result.AsClaimed != checker.NotAsClaimed {
				t.Fatalf("%s, %s: %s", result.Verdict, result.AsClaimed, result.Reason)
			}
			for _, v := range result.Violations {
				if v.Anomaly != anomaly.CorruptRead || !strings.Contains(v.Sentence, test.shows) {
					t.Errorf("%s: %s", v.Anomaly, v.Sentence)
				}
			}
			if !slices.ContainsFunc(run.Events, func(e history.Event) bool { return e.Type == history.Stop }) {
				t.Error("the trial did not fail fast")
			}
		})
	}
}

func TestUnparsableStoreIsConfigurationError(t *testing.T) {
	padding := strings.Repeat("p", 2000)
	trial := storeTrial(t, func(_ int, value, _ string) string { return `{"padding":"` + padding + `","value":` + value + `}` })
	_, result, err := harness.Run(t.Context(), trial)
	if err == nil || result.Verdict == checker.Invalid {
		t.Fatalf("verdict %q, error %v", result.Verdict, err)
	}
	if !strings.Contains(err.Error(), "could be parsed") || !strings.Contains(err.Error(), padding+`\",\"value\":`) {
		t.Errorf("the error does not show the whole body: %v", err)
	}
}

func TestUnsupportedValueSizesAreRefused(t *testing.T) {
	const steps = `client: {read: {run: [get]}, write: {run: [put, "{{.Value}}"]}, increment: {run: [add]}}`
	for _, test := range []struct {
		file     string
		workload harness.Workload
		size     int
		want     string
	}{
		{steps, workloads.Counter{}, 64, "only with: register"},
		{steps, workloads.Register{}, 64 << 10, "run step"},
		{steps, workloads.Register{}, 8, "out of range"},
		{`database: {url: "postgres://me@{{.Address}}/test"}`, workloads.Register{}, 64, "integer column"},
	} {
		target, err := Target(write(t, "name: store\nprogram: [stored]\n"+test.file))
		if err != nil {
			t.Fatal(err)
		}
		if err := harness.CheckValueSize(t.Context(), target, test.workload, test.size); err == nil || !strings.Contains(err.Error(), test.want) {
			t.Errorf("%s with %d bytes: got %v, want %q", test.workload.Name(), test.size, err, test.want)
		}
	}
}
