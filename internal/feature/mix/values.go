package mix

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/spec"
	"github.com/rashomon-io/rashomon/internal/record/faulttext"
)

const mostValueBytes = 16 << 20 // in the values of all operations of a seed

// A record that holds an integer seldom spans two sectors, pages or blocks. With the largest size, a few hundred writes
// pass the thresholds in bytes at which servers rotate and compact files.
var valueSizes = []option[int]{{0, 28}, {1 << 10, 6}, {8 << 10, 4}, {agedValueSize, 2}, {128 << 10, 3}}

// A valueSupport finds out which values a system can store. That its client can send payloads proves little: a
// target file does not say whether the server expects integers, or limits their length.
type valueSupport struct {
	sendable map[string]bool // by workload

	checks sync.Map // from a sizedWorkload to its func() error, which runs once
}

type sizedWorkload struct {
	name string
	size int
}

// newValueSupport returns nil if no seed may choose a value size.
func newValueSupport(ctx context.Context, c Config, fixed spec.Trial) *valueSupport {
	if c.Run == nil || fixed.ValueSize != 0 || c.Trial.ValueSize != 0 || fixed.Age != 0 {
		return nil
	}
	v := &valueSupport{sendable: map[string]bool{}}
	for _, workload := range c.Workloads {
		_, known := harness.Serves(ctx, c.Trial.Target, workload)
		v.sendable[workload.Name()] = known && harness.CheckValueSize(ctx, c.Trial.Target, workload, agedValueSize) == nil
	}
	return v
}

// stores reports whether the workload can use values of that size. It runs a short trial the first time.
func (m *Mix) stores(workload string, size int) bool {
	v := m.values
	if v == nil || !v.sendable[workload] || size > harness.MinValueSize && !m.stores(workload, harness.MinValueSize) {
		return false
	}
	check, _ := v.checks.LoadOrStore(sizedWorkload{workload, size}, sync.OnceValue(func() error { return m.tryValues(workload, size) }))
	err := check.(func() error)()
	if err != nil {
		m.replaced[largeValueSeeds].CompareAndSwap(nil, &err)
	}
	return err == nil
}

// tryValues runs a trial without faults. A violation with the smallest payloads may only mean that the server
// expects integers, unless it occurs with those too. One with larger payloads is a bug, which the seeds that use them
// will report.
func (m *Mix) tryValues(workload string, size int) error {
	t := m.fixed
	t.Workload, t.ValueSize, t.Nodes, t.Seed = workload, size, cmp.Or(t.Nodes, m.fewestNodes()), 1
	t.Nemesis, t.Interval, t.Waits, t.Operations = faulttext.None, 0, nil, 0
	t.Rate, t.Warmup, t.Duration, t.Recovery = 30, warmup, time.Second, m.recovery()
	result, err := m.run(t)
	switch {
	case err != nil:
	case result.AsClaimed == checker.Undecided:
		err = errors.New(result.Why())
	case result.AsClaimed == checker.NotAsClaimed && size == harness.MinValueSize && !m.failsWithIntegers(t, result):
		err = errors.New("a trial without faults failed")
	default:
		return nil
	}
	return fmt.Errorf("%s with --value-size %d: %w", workload, size, err)
}

// failsWithIntegers reports whether a trial shows all the anomalies of its result without payloads too. A bug that
// needs no faults must not keep the hunt from trying large values.
func (m *Mix) failsWithIntegers(t spec.Trial, result checker.Result) bool {
	t.ValueSize = 0
	plain, err := m.run(t)
	return err == nil && plain.AsClaimed == checker.NotAsClaimed && !slices.ContainsFunc(result.Violations, func(a anomaly.Violation) bool {
		return !slices.ContainsFunc(plain.Violations, func(b anomaly.Violation) bool { return a.Anomaly == b.Anomaly })
	})
}

// drawValueSize may give a trial a value size. It lowers the rate to make room for it, unless that is fixed.
func (m *Mix) drawValueSize(d *draw, t *spec.Trial) {
	if m.values == nil || placeOf(t.Workload).ReadsEverything || t.Rate <= 0 || t.Age > 0 || t.ValueSize > 0 {
		return
	}
	size := deal(d, "value size", valueSizes)
	if most := math.Ceil(mostValueBytes / float64(size) / t.Duration.Seconds()); size > 0 && m.fixed.Rate <= most && m.stores(t.Workload, size) {
		t.ValueSize, t.Rate = size, min(t.Rate, most)
	}
}
