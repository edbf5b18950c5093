package worker

import (
	"errors"
	"os"
	"path/filepath"
	"reflect"
	"testing"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/build/slim"
	"github.com/rashomon-io/rashomon/internal/examine"
)

func TestPartsOfATargetFile(t *testing.T) {
	for text, want := range map[string][]slim.Part{
		`{image: "redis:7", client: {read: {http: GET /database}}}`: nil,
		`{roles: [{ready: {"redis": [PING]}}]}`:                     {slim.Redis},
		`{faults: {1: {inject: &step {redis: [X]}, heal: *step}}}`:  {slim.Redis},
		"---\ncompose: c.yaml\ndatabase: {url: u}":                  {slim.Compose, slim.SQL},
	} {
		target := harness.Target{Name: "raft", File: filepath.Join(t.TempDir(), "target.yaml")}
		if err := os.WriteFile(target.File, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if got := partsOf(target); slim.Tags(got...) != slim.Tags(append(want, slim.Files)...) {
			t.Errorf("%s needs %q, want files and %q", text, got, want)
		}
	}
}

func TestOtherProgramsAreTheirOwnWorkers(t *testing.T) {
	if got := Variant(harness.Target{Name: "raft"}); got != "" {
		t.Errorf("a test binary has the variant %q", got)
	}
}

func TestExaminationReachesTheParent(t *testing.T) {
	want := examine.Examination{
		World: "sim", Killed: "n1", LeaderErr: errors.New("no leader"), Linked: errors.New("a direct link"),
		Looks: []examine.Look{
			{Workload: "register", Restart: 1, Operations: []history.Operation{{Kind: history.Read, Outcome: history.Info, Error: "timeout"}}},
			{Workload: "set", Lack: errors.New("no add")},
		},
	}
	dir := t.TempDir()
	if err := putExamination(dir, want); err != nil {
		t.Fatal(err)
	}
	if got, err := takeExamination(dir); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v and %v, want %+v", got, err, want)
	}
}
