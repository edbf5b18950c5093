package diagnosis

import (
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/codecoverage"
	"github.com/rashomon-io/rashomon/internal/inspect"
)

const (
	runLength  = 20 * time.Second
	violatedAt = 15 * time.Second
)

// searchWith runs a search to its end, with a function that returns each continuation's probability of failure.
func searchWith(seed uint64, probability func(continuation) float64) (history.Explanation, *search) {
	random := rand.New(rand.NewPCG(seed, 1))
	s := &search{length: runLength, end: violatedAt, random: random}
	for next, needed := s.next(); needed; next, needed = s.next() {
		s.add(next, random.Float64() < probability(next), nil)
	}
	return s.conclude(), s
}

func TestSearchFindsTheJump(t *testing.T) {
	const seeds = 20
	for _, c := range []struct {
		name          string
		before, after float64
	}{{"certain", 0, 1}, {"noisy", 0.1, 0.9}, {"made possible", 0, 0.5}} {
		found := 0
		for seed := range uint64(seeds) {
			cause := time.Second + time.Duration(seed)*600*time.Millisecond
			e, _ := searchWith(seed, func(next continuation) float64 {
				switch {
				case next.at >= violatedAt:
					return 1
				case next.at >= cause:
					return c.after
				}
				return c.before
			})
			if e.To-e.From > runLength/20 {
				t.Errorf("%s, seed %d: the window is from %v to %v", c.name, seed, e.From, e.To)
			}
			if e.Unclear == "" && e.From <= cause && cause <= e.To {
				found++
			}
		}
		if found < seeds-2 {
			t.Errorf("%s: found in %d of %d searches", c.name, found, seeds)
		}
	}
}

func TestSearchHealsIfTheFaultsSuffice(t *testing.T) {
	const fault = 7 * time.Second
	e, s := searchWith(1, func(next continuation) float64 {
		switch {
		case next.control:
			return 0.5
		case next.end >= fault:
			return 1
		}
		return 0
	})
	if !e.Healed || e.Unclear != "" || e.From > fault || e.To < fault {
		t.Fatalf("got %+v", e)
	}
	passing, _ := s.compared(e.Before.To, e.After.From)
	if want := len(s.controls) - countFailed(s.controls); len(passing) != want || want < sideSamples {
		t.Errorf("the ranking compares %d passing samples, and %d controls have passed", len(passing), want)
	}
}

func TestSearchAdmitsThatThereIsNoJump(t *testing.T) {
	for probability, want := range map[float64]string{1: "all ", 0.3: "does not jump", 0: "does not jump"} {
		if e, _ := searchWith(1, func(continuation) float64 { return probability }); !strings.Contains(e.Unclear, want) || e.To != 0 {
			t.Errorf("probability %v: got %+v", probability, e)
		}
	}
	if e := (&search{length: runLength, end: violatedAt}).conclude(); !strings.Contains(e.Unclear, "more time") {
		t.Errorf("without samples: got %+v", e)
	}
}

func TestRankPrefersCodeThatOnlyFailingRunsExecute(t *testing.T) {
	const slot = 100 * time.Millisecond
	run := func(times map[string][]time.Duration) (all []codecoverage.Execution) {
		for _, function := range []string{"always", "elsewhen", "recovery", "*T.cause"} {
			e := codecoverage.Execution{Node: "n1", Place: codecoverage.Place{Package: "example.com/kv", File: "kv.go", Function: function}}
			for _, at := range times[function] {
				e.Slots.Add(inspect.SlotAt(at, slot))
			}
			if len(times[function]) > 0 {
				all = append(all, e)
			}
		}
		return all
	}
	const window, later = 5 * time.Second, 9 * time.Second
	failing := run(map[string][]time.Duration{"always": {window}, "elsewhen": {window}, "recovery": {later}, "*T.cause": {window}})
	passing := run(map[string][]time.Duration{"always": {window}, "elsewhen": {time.Second}})
	r := newRanking(failing, slot)
	var got []string
	for _, line := range r.rank([]sample{{ran: r.compact(passing)}}, []sample{{ran: r.compact(failing)}}, window-slot, window+slot) {
		got = append(got, line.Function+" "+line.Time.String())
	}
	if got, want := strings.Join(got, ", "), "kv.(*T).cause 5s, kv.recovery 9s, kv.elsewhen 5s"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestSearchNeedsFewContinuations(t *testing.T) {
	for _, cause := range []time.Duration{3 * time.Second, violatedAt - 2*time.Millisecond} {
		for seed := range uint64(10) {
			s := &search{length: runLength, end: violatedAt, random: rand.New(rand.NewPCG(seed, 1))}
			for range 45 {
				next, _ := s.next()
				s.add(next, next.at >= cause, nil)
			}
			if e := s.conclude(); e.Unclear != "" || e.From > cause || e.To < cause {
				t.Errorf("cause at %v, seed %d: got %+v", cause, seed, e)
			}
		}
	}
}
