package checker

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/anishathalye/porcupine"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/script"
)

// refusing is a user's model in which nothing can be read.
var refusing = porcupine.Model{
	Init: func() any { return 0 },
	Step: func(state, input, _ any) (bool, any) { return input.(Call).Kind != history.Read, state },
}

// Porcupine refuses, and draws, what was found in histories of the built-in models and of a
// user's own.
func TestDrawing(t *testing.T) {
	for name, test := range map[string]struct {
		model   Model
		history string
	}{
		"register": {Register, "p1 n1 write x 1 [0,1] ok\n p1 n1 write x 2 [2,3] ok\n p207 n2 read x -> 1 [4,5] ok"},
		"failed":   {Register, "p1 n1 write x 1 [0,1] fail\n p207 n2 read x -> 1 [4,5] ok"},
		"swap":     {Register, "p1 n1 write x 1 [0,1] ok\n p1 n1 cas x 1 2 [2,3] ok\n p207 n2 cas x 1 3 [4,5] ok"},
		"set":      {Set, "p1 n1 add x 1 [0,1] ok\n p207 n2 read-all x [4,5] ok"},
		"counter":  {Counter, "p1 n1 increment x 1 [0,1] ok\n p207 n2 read x -> 7 [4,5] ok"},
		"queue":    {Queue, "p1 n1 enqueue x 1 [0,1] ok\n p1 n1 dequeue x -> 1 [2,3] ok\n p207 n2 dequeue x -> 1 [4,5] ok"},
		"ids":      {IDs, "p1 n1 generate x -> 1 [0,1] ok\n p207 n2 generate x -> 1 [4,5] ok"},
		"own":      {Compose(Register, ModelOf("mine", refusing)), "p1 n1 write x 1 [0,1] ok\n p207 n2 read x -> 1 [4,5] ok"},
	} {
		t.Run(name, func(t *testing.T) {
			path := filepath.Join(t.TempDir(), "porcupine.html")
			run := script.Parse(t, test.history)
			run.Events = []history.Event{{Time: 1, Type: history.Inject, Fault: 1, Family: "pause", Nodes: []string{"<n2>"}}}
			if result := Check(t.Context(), run, test.model, Options{Drawing: path}); result.Verdict != Invalid {
				t.Fatalf("%s: %s", result.Verdict, result.Reason)
			}
			page, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			for _, want := range []string{`"Metadata":"p207 via n2"`, `"Tag":"pause"`, `"Description":"‹n2›"`, "script-src 'sha256-"} {
				if !strings.Contains(string(page), want) {
					t.Errorf("%s is missing", want)
				}
			}
			Check(t.Context(), &history.Run{}, test.model, Options{Drawing: path})
			if _, err := os.Stat(path); !errors.Is(err, fs.ErrNotExist) {
				t.Errorf("a valid history leaves the drawing of another: %v", err)
			}
		})
	}
}

// drawn judges a run, and wants Porcupine's page of it if it is invalid.
func drawn(t *testing.T, run *history.Run, model Model) Result {
	t.Helper()
	path := filepath.Join(t.TempDir(), "porcupine.html")
	result := Check(t.Context(), run, model, Options{Drawing: path})
	if _, err := os.Stat(path); (err == nil) != (result.Verdict == Invalid) {
		t.Errorf("%s, and the drawing: %v", result.Verdict, err)
	}
	checkWithWitnesses(t, run, model)
	return result
}

// What cannot be drawn costs no verdict, and what would fill a disk is not drawn.
func TestDrawingIsBounded(t *testing.T) {
	mute := refusing
	mute.DescribeState = func(any) string { panic("no words") }
	long := strings.Builder{}
	for i := range drawingMost {
		fmt.Fprintf(&long, "p1 n1 write x 1 [%d,%d.5] ok\n", i, i)
	}
	for _, test := range []struct {
		model   porcupine.Model
		history string
		warned  bool
	}{{mute, "p1 n1 write x 1 [0,1] ok\n", true}, {refusing, long.String(), false}} {
		path := filepath.Join(t.TempDir(), "porcupine.html")
		run := script.Parse(t, test.history+"p207 n2 read x -> 1 [1000,1001] ok")
		result := Check(t.Context(), run, ModelOf("mine", test.model), Options{Drawing: path})
		if _, err := os.Stat(path); !errors.Is(err, fs.ErrNotExist) || result.Verdict != Invalid || (len(result.Notes) > 0) != test.warned {
			t.Errorf("%s, warnings %q, file: %v", result.Verdict, result.Notes, err)
		}
	}
}
