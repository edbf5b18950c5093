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
	"github.com/rashomon-io/rashomon/internal/fault/faulttext"
	"github.com/rashomon-io/rashomon/internal/worker/spec"
)

const mostValueBytes = 16 << 20 // in the values of all operations of a seed

// A record that holds an integer seldom spans two sectors, pages or blocks. With the largest size, a few hundred writes
// pass the thresholds in bytes at which servers rotate and compact files.
var valueSizes = []option[int]{
	{value: 0, weight: 28}, // integers
	{value: 1 << 10, weight: 6},
	{value: 8 << 10, weight: 4},
	{value: agedValueSize, weight: 2},
	{value: 128 << 10, weight: 3},
}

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
	fixedSize := fixed.ValueSize != 0 || c.Trial.ValueSize != 0
	if c.Run == nil || fixedSize || fixed.Age != 0 {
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
	if v == nil || !v.sendable[workload] {
		return false
	}
	if size > harness.MinValueSize && !m.stores(workload, harness.MinValueSize) {
		return false
	}
	try := sync.OnceValue(func() error { return m.tryValues(workload, size) })
	check, _ := v.checks.LoadOrStore(sizedWorkload{workload, size}, try)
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
	t := m.valuesTrial(workload, size)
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

// valuesTrial returns a short trial without faults.
func (m *Mix) valuesTrial(workload string, size int) spec.Trial {
	const rate = 30 // enough to read back some values
	t := m.fixed
	t.Seed = 1
	t.Workload = workload
	t.ValueSize = size
	t.Nodes = cmp.Or(t.Nodes, m.fewestNodes())
	t.Nemesis = faulttext.None
	t.Interval, t.Waits = 0, nil
	t.Operations = 0
	t.Rate = rate
	t.Quiet = warmup
	t.Duration = time.Second
	t.Recovery = m.recovery()
	return t
}

// failsWithIntegers reports whether a trial shows all the anomalies of its result without payloads too. A bug that
// needs no faults must not keep the hunt from trying large values.
func (m *Mix) failsWithIntegers(t spec.Trial, result checker.Result) bool {
	t.ValueSize = 0
	plain, err := m.run(t)
	if err != nil || plain.AsClaimed != checker.NotAsClaimed {
		return false
	}
	for _, v := range result.Violations {
		if !slices.ContainsFunc(plain.Violations, func(other anomaly.Violation) bool { return other.Anomaly == v.Anomaly }) {
			return false
		}
	}
	return true
}

// mayChooseValueSize reports whether a trial's values can have a size of the seed's choice.
func (m *Mix) mayChooseValueSize(t spec.Trial) bool {
	switch {
	case m.values == nil || t.Age > 0 || t.ValueSize > 0:
		return false
	case placeOf(t.Workload).ReadsEverything || t.Rate <= 0: // The volume would have no bound.
		return false
	}
	return m.values.sendable[t.Workload]
}

// episodeValueSizes make a snapshot, or even a single record, need several buffers or messages.
var episodeValueSizes = []option[int]{{value: 0, weight: 6}, {value: 8 << 10, weight: 1}, {value: agedValueSize, weight: 1}}

// drawValueSizeOfEpisodes is like drawValueSize for a trial of episodes, whose length is not known beforehand.
func (m *Mix) drawValueSizeOfEpisodes(d *draw, t *spec.Trial) {
	const fullLoad = 5 * time.Second // about how long such a trial sends at its rate
	if m.mayChooseValueSize(*t) {
		m.applyValueSize(t, deal(d, "value size of episodes", episodeValueSizes), fullLoad)
	}
}

// drawValueSize may give a trial a value size.
func (m *Mix) drawValueSize(d *draw, t *spec.Trial) {
	if m.mayChooseValueSize(*t) {
		m.applyValueSize(t, deal(d, "value size", valueSizes), t.Duration)
	}
}

// applyValueSize gives a trial a value size, if the system can store that. It lowers the rate of a load of the given length to
// make room for it, unless that is fixed.
func (m *Mix) applyValueSize(t *spec.Trial, size int, length time.Duration) {
	if size == 0 {
		return
	}
	mostRate := math.Ceil(mostValueBytes / float64(size) / length.Seconds())
	if m.fixed.Rate <= mostRate && m.stores(t.Workload, size) {
		t.ValueSize = size
		t.Rate = min(t.Rate, mostRate)
	}
}
