package verdicts

import (
	"context"
	"encoding/json"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"testing"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/targets/fromfile"
)

const jobsFile = `
name: jobs
program: [sh]
client:
  add: {http: "POST /jobs/{{.Value}}"}
  read-all: {http: GET /effects}
`

// The server of these cells answers each add with the status 202.
var acceptedCells = map[string]serviceCell{
	"done":       {service{}, "set", "exactly once", "", pass, "no violations"},
	"never done": {service{delay: forever}, "set", "at least once", "", fail, "never done"},
	"no jobs":    {service{}, "set", "converges", "", checker.Undecided, ""},
}

func TestStatusAccepted(t *testing.T) {
	testtier.Full(t, "simulates trials")
	path := filepath.Join(t.TempDir(), "jobs.yaml")
	if err := os.WriteFile(path, []byte(jobsFile), 0o666); err != nil {
		t.Fatal(err)
	}
	file, err := fromfile.Target(path)
	if err != nil {
		t.Fatal(err)
	}
	for name, c := range acceptedCells {
		t.Run(name, func(t *testing.T) {
			s := &runningService{service: c.service}
			trial := c.trialOf(t, s)
			trial.Nemesis, trial.Target.Leaderships, trial.Target.Open = nil, nil, file.Open
			trial.Target.Program = func(cluster.Place) cluster.Program { return cluster.Program{Run: s.serveJobs} }
			wantVerdict(t, trial, c.want, c.says)
		})
	}
}

func (s *runningService) serveJobs(ctx context.Context, env cluster.Env) error {
	listener, err := env.Network.Listen(env.Place.Listen)
	if err != nil {
		return err
	}
	jobs, mux := &serviceClient{s}, http.NewServeMux()
	mux.HandleFunc("POST /jobs/{job}", func(w http.ResponseWriter, r *http.Request) {
		job, _ := strconv.ParseInt(r.PathValue("job"), 10, 64)
		_ = jobs.Add(ctx, job)
		w.WriteHeader(http.StatusAccepted)
	})
	mux.HandleFunc("GET /effects", func(w http.ResponseWriter, _ *http.Request) {
		done, _ := jobs.Elements(ctx)
		_ = json.NewEncoder(w).Encode(append([]int64{}, done...))
	})
	server := &http.Server{Handler: mux}
	context.AfterFunc(ctx, func() { _ = server.Close() })
	_ = server.Serve(listener)
	return nil
}
