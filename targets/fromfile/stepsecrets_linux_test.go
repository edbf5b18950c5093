package fromfile

import (
	"context"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/nemesis"
	"github.com/rashomon-io/rashomon/reports/runreport"
)

// Each kind of step gets a secret in its command, repeats it, and fails.
func TestNoKindOfStepShowsItsSecret(t *testing.T) {
	t.Parallel()
	const (
		leaky  = `{run: [sh, -c, 'echo "bad ${1#*=}"; echo "bad ${1#*=}" >&2; printf . >>"$0"; exit 1', RUNS, --token=CANARY-7707]}`
		client = "client: {read: {run: ['true'], answer: ok}, write: {run: ['true'], answer: ok}}\n"
		leads  = "leader: {run: ['true'], answer: '{{if eq .Node \"n1\"}}ok{{else}}no{{end}}'}\n"
	)
	for name, test := range map[string]struct{ keys, faults string }{
		"client":    {"client: {read: {run: ['true'], answer: ok}, write: STEP}", "none"},
		"ready":     {client + "ready: STEP", "none"},
		"prepare":   {client + "prepare: STEP", "none"},
		"leader":    {client + "leader: STEP", "pause:leader"},
		"probe":     {client + "probe: {steps: [STEP]}", "none"},
		"inject":    {client + "faults: {own: {inject: STEP, heal: {run: ['true']}}}", "own"},
		"heal":      {client + "faults: {own: {inject: {run: ['true']}, heal: STEP}}", "own"},
		"transfer":  {client + leads + "maintenance: {transfer: STEP}", "transfer"},
		"snapshot":  {client + "maintenance: {snapshot: STEP}", "snapshot"},
		"members":   {client + "members: {list: STEP, join: STEP, leave: STEP}", "members:grow"},
		"load":      {client + "drivers: {load: STEP}", "none"},
		"check":     {client + "drivers: {load: {run: [bash, '{{.Dir}}/client.sh', '{{.Address}}']}, check: STEP}", "none"},
		"health":    {client + "roles: [{name: store, count: 2, health: STEP}]", "pause"},
		"of a role": {client + "roles: [{name: store, count: 2, maintenance: {compact: STEP}}]", "compact"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			runs := filepath.Join(t.TempDir(), "runs")
			step := strings.Replace(leaky, "RUNS", strconv.Quote(runs), 1)
			trial, _ := briefTrial(t, listener+strings.ReplaceAll(test.keys, "STEP", step), connects)
			var err error
			if trial.Nemesis, err = nemesis.Parse(test.faults, 50*time.Millisecond, nemesis.FamiliesOf(trial.Target)...); err != nil {
				t.Fatal(err)
			}
			var printed strings.Builder
			trial.Progress, trial.Report, trial.Duration, trial.Rate = &printed, runreport.Write, 400*time.Millisecond, 20
			trial.Timeouts = harness.Timeouts{Recovery: time.Second, Membership: time.Second, Settle: trial.Timeouts.Settle}
			ctx := t.Context()
			if neverStarts := name == "ready" || name == "health"; neverStarts {
				ctx = untilRepeated(t, runs)
			}
			_, _, err = harness.Run(ctx, trial)
			fmt.Fprintln(&printed, err)
			all := printed.String()
			if strings.Contains(all, "CANARY") {
				t.Errorf("the output has the secret: %s", all)
			}
			for name, text := range filesOf(t, trial.Dir) {
				if strings.Contains(text, "CANARY") {
					t.Errorf("%s has the secret", name)
				}
				all += text
			}
			if !strings.Contains(all, "bad ***") {
				t.Errorf("the step has not run: %s", &printed)
			}
		})
	}
}

// untilRepeated returns a context that ends when a step, which appends a byte to a file, has run a few times at each node.
func untilRepeated(t *testing.T, file string) context.Context {
	const enough = 6
	ctx, cancel := context.WithCancel(t.Context())
	go func() {
		defer cancel()
		for concurrently.Sleep(ctx, 10*time.Millisecond) {
			if info, err := os.Stat(file); err == nil && info.Size() >= enough {
				return
			}
		}
	}()
	return ctx
}

// filesOf returns the contents of the files below a directory.
func filesOf(t *testing.T, dir string) map[string]string {
	t.Helper()
	texts, files := map[string]string{}, os.DirFS(dir)
	err := fs.WalkDir(files, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		content, err := fs.ReadFile(files, name)
		texts[name] = string(content)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return texts
}
