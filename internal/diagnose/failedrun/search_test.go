package failedrun

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/internal/runfiles"
	"github.com/rashomon-io/rashomon/internal/testtier"
)

const (
	runLength  = 20 * time.Second
	violatedAt = 15 * time.Second
)

func violatedIf(failed bool) []time.Duration {
	if failed {
		return []time.Duration{violatedAt}
	}
	return nil
}

// searchWith runs a search to its end, with a function that returns each continuation's probability of failure.
func searchWith(seed uint64, probability func(continuation) float64) (runfiles.Explanation, *search) {
	random := rand.New(rand.NewPCG(seed, 1))
	s := &search{length: runLength, end: violatedAt, random: random}
	for next, needed := s.next(); needed; next, needed = s.next() {
		s.add(next, violatedIf(random.Float64() < probability(next)), nil)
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
		if next.end >= fault {
			return 1
		}
		return 0
	})
	if !e.Healed || e.Unclear != "" || e.From > fault || e.To < fault {
		t.Fatalf("got %+v", e)
	}
	if all := s.evidence(e); len(all.abridged.failing) != abridgedSamples || min(len(all.near.passing), len(all.near.failing)) < sideSamples {
		t.Errorf("the ranking compares %d passing and %d failing continuations, and %d abridged runs", len(all.near.passing), len(all.near.failing), len(s.abridged))
	}
}

func TestSearchCountsOnlyViolationsAtTheSameTimeIfTheyAreFrequent(t *testing.T) {
	const cause = violatedAt - 40*time.Millisecond
	s := &search{length: runLength, end: violatedAt, random: rand.New(rand.NewPCG(1, 1))}
	for next, needed := s.next(); needed; next, needed = s.next() {
		s.add(next, append(violatedIf(next.at >= cause), next.at+time.Second/3), nil)
	}
	if e := s.conclude(); !e.SameTime || e.Healed || e.Unclear != "" || e.From > cause || e.To < cause {
		t.Errorf("got %+v", e)
	}
}

// A race can crash a node at once, so that no continuation from before the crash fails.
func TestSearchFindsAJumpAtTheViolation(t *testing.T) {
	for seed := range uint64(10) {
		s := &search{length: runLength, end: violatedAt, random: rand.New(rand.NewPCG(seed, 1))}
		for range 100 {
			next, _ := s.next()
			s.add(next, violatedIf(next.at >= violatedAt), nil)
		}
		if e := s.conclude(); e.Unclear != "" || e.From > violatedAt || e.To < violatedAt {
			t.Errorf("seed %d: got %+v", seed, e)
		}
	}
}

func TestSearchAdmitsThatThereIsNoJump(t *testing.T) {
	testtier.Full(t, "plays many replays")
	for probability, want := range map[float64]string{1: "all ", 0.3: "does not jump", 0: "does not jump"} {
		if e, _ := searchWith(1, func(continuation) float64 { return probability }); !strings.Contains(e.Unclear, want) || e.To != 0 {
			t.Errorf("probability %v: got %+v", probability, e)
		}
	}
	if e := (&search{length: runLength, end: violatedAt}).conclude(); !strings.Contains(e.Unclear, "more time") {
		t.Errorf("without samples: got %+v", e)
	}
}

func TestWindowHasTheMomentsOfTheFirstLines(t *testing.T) {
	const jump, slot = 7 * time.Second, 50 * time.Millisecond
	e, s := runfiles.Explanation{Before: runfiles.Continuations{To: jump}, After: runfiles.Continuations{From: jump}}, &search{length: runLength}
	var lines []runfiles.SuspectLine
	for _, at := range []time.Duration{9 * time.Second, jump, 9*time.Second + slot, 9 * time.Second, time.Second} {
		lines = append(lines, runfiles.SuspectLine{Time: at})
	}
	s.setWindow(&e, lines, slot)
	if got, want := fmt.Sprint(e.Window()), "[{6.625s 7.375s} {9s 9.1s}]"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestSearchNeedsFewContinuations(t *testing.T) {
	for _, cause := range []time.Duration{3 * time.Second, violatedAt - 2*time.Millisecond} {
		for seed := range uint64(10) {
			s := &search{length: runLength, end: violatedAt, random: rand.New(rand.NewPCG(seed, 1))}
			for range 45 {
				next, _ := s.next()
				s.add(next, violatedIf(next.at >= cause), nil)
			}
			if e := s.conclude(); e.Unclear != "" || e.From > cause || e.To < cause {
				t.Errorf("cause at %v, seed %d: got %+v", cause, seed, e)
			}
		}
	}
}
