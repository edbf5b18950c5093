package pool

import (
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker"
)

func TestOrphanExitsIfItsTrialIgnoresCancellation(t *testing.T) {
	const variable = "RASHOMON_TEST_ORPHAN"
	if os.Getenv(variable) != "" {
		orphanTimeout = time.Millisecond
		t.Fatal(Receive(t.Context(), os.Stdin, os.Stdout, func(context.Context, Order) (checker.Result, error) {
			time.Sleep(time.Hour)
			return checker.Result{}, nil
		}))
	}
	room := t.TempDir()
	var input strings.Builder
	encoder := json.NewEncoder(&input)
	if err := errors.Join(encoder.Encode(room), encoder.Encode(Order{Dir: room})); err != nil {
		t.Fatal(err)
	}
	worker := exec.CommandContext(t.Context(), os.Args[0], "-test.run", t.Name(), "-test.timeout", "1m")
	worker.Env, worker.Stdin = append(os.Environ(), variable+"=yes"), strings.NewReader(input.String())
	output, err := worker.CombinedOutput()
	if _, statErr := os.Stat(room); !errors.Is(statErr, fs.ErrNotExist) || worker.ProcessState.ExitCode() != 1 || len(output) > 0 {
		t.Errorf("the worker ended with %v, and its directory gives %v: %s", err, statErr, output)
	}
}
