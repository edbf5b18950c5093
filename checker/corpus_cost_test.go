package checker

import (
	"context"
	"fmt"
	"os"
	"runtime"
	"runtime/debug"
	"strings"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"
)

// A cost is what one checker took for one history. If the verdict is Unknown, the checker
// was stopped or gave up, and the figures are lower bounds.
type cost struct {
	verdict Verdict
	time    time.Duration // real time
	bytes   int64         // peak growth of the resident set; 0 if the system does not report it
}

func (c cost) String() string {
	bound := ""
	if c.verdict == Unknown {
		bound = ">"
	}
	return fmt.Sprintf("%s%.1f ms, %s%.1f MiB", bound, c.milliseconds(), bound, c.mebibytes())
}

func (c cost) milliseconds() float64 { return c.time.Seconds() * 1000 }

func (c cost) mebibytes() float64 { return float64(c.bytes) / (1 << 20) }

// costOf measures a check, and cancels it after a limit.
func costOf(ctx context.Context, limit time.Duration, check func(context.Context) Verdict) cost {
	debug.FreeOSMemory()
	before := resetPeak()
	var c cost
	c.verdict, c.time = timeCheck(ctx, limit, check)
	if before > 0 {
		c.bytes = max(peakResident()-before, int64(os.Getpagesize()))
	}
	return c
}

// repeat runs a check that has decided again, and keeps the lesser time.
func (c *cost) repeat(ctx context.Context, check func(context.Context) Verdict) {
	if c.verdict == Unknown {
		return
	}
	runtime.GC()
	if verdict, took := timeCheck(ctx, max(corpusPatience, 2*c.time), check); verdict == c.verdict {
		c.time = min(c.time, took)
	}
}

// timeCheck runs a check once. The time that a cancelled check takes to return is not counted.
func timeCheck(ctx context.Context, limit time.Duration, check func(context.Context) Verdict) (Verdict, time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	goroutines := runtime.NumGoroutine()
	began := time.Now()
	verdict := check(ctx)
	took := time.Since(began)
	if ctx.Err() != nil {
		verdict, took = Unknown, limit
	}
	cancel()
	// Porcupine returns at the first illegal partition, before its other goroutines end.
	for runtime.NumGoroutine() > goroutines {
		time.Sleep(100 * time.Microsecond)
	}
	return verdict, took
}

// resetPeak lowers the process's peak resident set to its present size, and returns that.
// It returns 0 on systems other than Linux.
func resetPeak() int64 {
	if err := os.WriteFile("/proc/self/clear_refs", []byte("5"), 0); err != nil {
		return 0
	}
	return peakResident()
}

// peakResident returns the process's peak resident set in bytes, or 0 if that is unknown.
func peakResident() int64 {
	status, err := os.ReadFile("/proc/self/status")
	if err != nil {
		return 0
	}
	_, rest, _ := strings.Cut(string(status), "VmHWM:")
	var kibibytes int64
	if _, err := fmt.Sscan(rest, &kibibytes); err != nil {
		return 0
	}
	return kibibytes << 10
}

// byPorcupine returns a check by plain Porcupine. Its own timeout leaves goroutines running, so the
// check stops it by refusing all further steps, and discards that verdict.
func byPorcupine(model porcupine.Model, operations []porcupine.Operation) func(context.Context) Verdict {
	return func(ctx context.Context) Verdict {
		stoppable := model
		// Porcupine wraps a Step in a StepContext itself, so this adds no call.
		stoppable.StepContext = func(_ context.Context, state, input, output any) (bool, any) {
			if ctx.Err() != nil {
				return false, state
			}
			return model.Step(state, input, output)
		}
		linearizable := porcupine.CheckOperations(stoppable, operations)
		switch {
		case ctx.Err() != nil:
			return Unknown
		case linearizable:
			return Valid
		}
		return Invalid
	}
}

func TestCostOfKnownAllocation(t *testing.T) {
	if resetPeak() == 0 {
		t.Skip("the system does not report peak memory")
	}
	const size = 64 << 20
	allocate := func(context.Context) Verdict {
		block := make([]byte, size)
		for i := 0; i < size; i += os.Getpagesize() {
			block[i] = 1
		}
		runtime.KeepAlive(block)
		return Valid
	}
	if c := costOf(t.Context(), time.Hour, allocate); c.bytes < size*3/4 {
		t.Errorf("a check that holds 64 MiB took %v", c)
	}
	idle := func(context.Context) Verdict { return Valid }
	if c := costOf(t.Context(), time.Hour, idle); c.bytes > size/2 {
		t.Errorf("a check that does nothing took %v after a large one", c)
	}
}
