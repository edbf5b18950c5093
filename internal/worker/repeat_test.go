package worker

import (
	"context"
	"os"
	"path/filepath"
	"reflect"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/runfiles"
	"github.com/rashomon-io/rashomon/internal/trial/caller"
	"github.com/rashomon-io/rashomon/internal/trial/exact"
	"github.com/rashomon-io/rashomon/internal/worker/spec"
)

// asked names its faults in an order that the manifest does not keep, and leaves most settings open.
var asked = spec.Trial{Target: "store", Nemesis: "flaky,default", World: "sim", Quiet: time.Second, Seed: 7}

// runnerWith returns a runner whose target has a default number of nodes. It lists the trials that it resolves.
func runnerWith(nodes int, resolved *[]spec.Trial) Runner {
	return Runner{Resolve: func(_ context.Context, described spec.Trial) (harness.Trial, error) {
		*resolved = append(*resolved, described)
		return harness.Trial{Nodes: nodes, Quiet: described.Quiet, Seed: described.Seed}, nil
	}}
}

// recordAsked writes the run that a worker would make of asked.
func recordAsked(t *testing.T) string {
	t.Helper()
	var args caller.Args
	if _, err := runnerWith(3, new([]spec.Trial)).resolveOrder(t.Context(), order{Trial: asked}, &args); err != nil {
		t.Fatal(err)
	}
	events := []history.Event{{Type: history.PhaseBegins, Phase: history.Faults}}
	manifest := history.Manifest{
		Target: "store", Nemesis: "default,flaky", World: "sim", Nodes: []string{"n1", "n2", "n3"}, Seed: 7,
		Request: &history.Request{Order: args.Order, Events: exact.Digest(events)},
	}
	dir, err := filepath.EvalSymlinks(t.TempDir())
	if err == nil {
		err = runfiles.WriteRun(dir, &history.Run{Manifest: manifest, Events: events})
	}
	if err != nil {
		t.Fatal(err)
	}
	return dir
}

func TestUnchangedReplayGetsTheRecordedOrder(t *testing.T) {
	dir := recordAsked(t)
	var resolved []spec.Trial
	var args caller.Args
	_, err := runnerWith(3, &resolved).resolveOrder(t.Context(), orderFor(spec.Trial{Replay: dir}), &args)
	if err != nil || !reflect.DeepEqual(resolved, []spec.Trial{asked}) || args.Repeated.Dir != dir {
		t.Errorf("resolved %+v as a repetition of %q, with the error %v", resolved, args.Repeated.Dir, err)
	}
}

func TestOrderWithAnotherMeaningIsReplayed(t *testing.T) {
	replay := spec.Trial{Replay: recordAsked(t)}
	var resolved []spec.Trial
	var args caller.Args
	_, err := runnerWith(5, &resolved).resolveOrder(t.Context(), orderFor(replay), &args)
	if err != nil || !reflect.DeepEqual(resolved, []spec.Trial{asked, replay}) || args.Repeated.Dir != "" || args.Order != nil {
		t.Errorf("resolved %+v with the arguments %+v, and the error %v", resolved, args, err)
	}
}

func TestChangedReplayKeepsItsOwnOrder(t *testing.T) {
	dir, edited := recordAsked(t), recordAsked(t)
	if err := os.WriteFile(filepath.Join(edited, history.NemesisFile), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	for _, trial := range []spec.Trial{{Replay: dir, Seed: 8}, {Replay: dir, Target: "store:fixed=yes"}, {Replay: edited}} {
		if sent := orderFor(trial); !reflect.DeepEqual(sent, order{Trial: trial}) {
			t.Errorf("%+v became %+v", trial, sent)
		}
	}
}
