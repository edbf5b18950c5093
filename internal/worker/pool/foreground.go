package pool

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"math"
	"strings"

	"github.com/rashomon-io/rashomon/checker"
)

// Foreground is like [Pool.Send] for a single trial that a user watches. The trial runs in dir, which is
// never removed, and has no time limit. The terminal's signals reach its process.
//
// Stderr gets the standard error of the process line by line. Stdout gets its standard output when it has exited.
func Foreground(ctx context.Context, binary Binary, trial any, dir string, stdout, stderr io.Writer) (checker.Result, error) {
	encoded, err := json.Marshal(trial)
	if err != nil {
		return checker.Result{}, fmt.Errorf("encode the trial: %w", err)
	}
	p := newProcess(ctx, binary)
	lines := &lineWriter{out: stderr}
	p.command.Stderr = io.MultiWriter(&p.said, lines)
	if err := p.start(""); err != nil {
		return checker.Result{}, fmt.Errorf("start a process for the trial: %w", err)
	}
	result, err := p.try(Order{Trial: encoded, Dir: dir}, math.MaxInt64)
	lines.flush()
	printed, _ := p.printed()
	printed, _, _ = strings.CutLast(printed, answerStart)
	_, _ = io.WriteString(stdout, printed) // The result does not depend on it.
	return result, err
}

// A lineWriter writes whole lines, and breaks those beyond saidLimit. It ignores errors, which must not end a trial.
type lineWriter struct {
	out     io.Writer
	pending []byte
}

func (w *lineWriter) Write(text []byte) (int, error) {
	w.pending = append(w.pending, text...)
	if end := bytes.LastIndexByte(w.pending, '\n') + 1; end > 0 {
		_, _ = w.out.Write(w.pending[:end])
		w.pending = w.pending[end:]
	}
	if len(w.pending) > saidLimit {
		w.flush()
	}
	return len(text), nil
}

// flush ends an unfinished line.
func (w *lineWriter) flush() {
	if len(w.pending) > 0 {
		_, _ = w.out.Write(append(w.pending, '\n'))
		w.pending = nil
	}
}
