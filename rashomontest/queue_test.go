package rashomontest_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/rashomontest"
)

type popped struct {
	found bool
	item  string
}

// fifo pushes a positive input, and pops for zero. It reveals the state after a pop only for the right output.
var fifo = porcupine.Model{
	Init: func() any { return "" },
	Step: func(state, input, output any) (bool, any) {
		if input != 0 {
			return true, fmt.Sprint(state, input, ",")
		}
		head, rest, found := strings.Cut(state.(string), ",")
		if output == (popped{found, head}) {
			return true, rest
		}
		return false, state
	},
}

// queues returns a model whose store has outages, in which every outcome is unknown and half the requests are applied.
func queues(random *rand.Rand, bug string) rashomontest.Model {
	items := map[string][]string{}
	requests := 0
	return rashomontest.Porcupine[*memory, int, popped]{
		Model: fifo,
		Input: func(d rashomontest.Draw) int { return d.IntN(2) * d.Unique },
		RunKey: func(_ context.Context, _ *memory, key string, in int) (out popped, err error) {
			requests++
			if requests%100 >= 70 || requests%11 == 0 {
				err = errStarting
			}
			switch {
			case err != nil && random.IntN(2) == 0:
			case in > 0 && bug == "loses" && in%5 == 0:
			case in > 0 && bug == "reorders" && in%5 == 0:
				items[key] = append([]string{fmt.Sprint(in)}, items[key]...)
			case in > 0:
				items[key] = append(items[key], fmt.Sprint(in))
			case len(items[key]) > 0:
				out = popped{true, items[key][0]}
				items[key] = items[key][1:]
			}
			return out, err
		},
	}
}

func TestQueueWithLostReplies(t *testing.T) {
	for bug, want := range map[string]checker.Verdict{"": checker.Valid, "loses": checker.Invalid, "reorders": checker.Invalid} {
		for seed := range uint64(2) {
			random := rand.New(rand.NewPCG(seed, 1))
			workload := trialWith(t, queues(random, bug), nil).Workload
			r := workload.Check(t.Context(), recordHistory(t, workload, random, 300), checker.Options{})
			if r.Verdict != want {
				t.Errorf("bug %q, seed %d: got %s (%s), want %s", bug, seed, r.Verdict, r.Reason, want)
			}
		}
	}
}

func TestUnknownOutcomesAreBounded(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 1))
	generator := trialWith(t, queues(random, ""), nil).Workload.Generators([]harness.Worker{{Of: 1, Rand: random}})[0]
	perKey := map[string]int{}
	var turn harness.Turn
	for total := 1; turn.Now < 10*time.Second; total++ {
		o, _ := generator.Next(&turn)
		o.Outcome = history.Info
		perKey[o.Key]++
		if perKey[o.Key] > 4 || total > 40 {
			t.Fatalf("after an outage of %v, the unknown outcomes are %v", turn.Now, perKey)
		}
		turn = harness.Turn{Now: turn.At, Previous: &o}
	}
	turn.Previous.Outcome = history.OK
	generator.Next(&turn)
	if turn.At > turn.Now {
		t.Error("the worker still waits after an answer")
	}
}
