package nemesis

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/testtier"
)

// A livenessOutcome is the state of a fake cluster while the stage waited for the quorum.
type livenessOutcome struct {
	quorum   []cluster.Node
	unhealed []string
	events   []history.Event // of the whole run
}

// playLiveness plays n on five nodes, and calls during, if it is not nil, in place of the wait.
func playLiveness(t *testing.T, n harness.Nemesis, claim history.Availability, seed uint64, during func(*fake, []cluster.Node)) (outcome livenessOutcome) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		f := newFake(5)
		stage := f.stage(5*time.Second, seed)
		stage.Liveness = &harness.Liveness{
			Claim: claim,
			Possible: func() error {
				if claim == "" {
					return errors.New("not claimed")
				}
				return nil
			},
			Await: func(quorum []cluster.Node) {
				outcome.quorum, outcome.unhealed = quorum, slices.Sorted(slices.Values(f.unhealed()))
				if during != nil {
					during(f, quorum)
				}
			},
		}
		wantHealed(t, f, n.Play(t.Context(), stage))
		outcome.events = f.events
	})
	return outcome
}

func mustParseLiveness(t *testing.T, faults string) harness.Nemesis {
	t.Helper()
	n, err := Parse(faults+",liveness", 500*time.Millisecond)
	if err != nil {
		t.Fatal(err)
	}
	if !strings.HasSuffix(n.Name(), ",liveness") {
		t.Fatalf("the name %q lacks the word", n.Name())
	}
	return n
}

func TestLivenessLeavesOnlyPermittedFaults(t *testing.T) {
	testtier.Full(t, "tries many seeds")
	n := mustParseLiveness(t, "partition,partition:clients,kill,pause,latency,clock,slowdisk,overlap")
	for _, claim := range []history.Availability{history.WithMajority, history.WithPartialPartitions} {
		withFaults, withOneWayCuts := 0, 0
		for seed := range uint64(100) {
			outcome := playLiveness(t, n, claim, seed, func(f *fake, quorum []cluster.Node) {
				if len(quorum) != 3 || len(f.clocks)+len(f.harms) > 0 {
					t.Errorf("%s, seed %d: quorum %v with %v", claim, seed, quorum, f.unhealed())
				}
				for _, node := range quorum {
					if f.state[node] != cluster.Running {
						t.Errorf("%s, seed %d: %s of the quorum is %s", claim, seed, node, f.state[node])
					}
				}
				for link, condition := range f.links {
					inside := slices.Contains(quorum, link.From) && slices.Contains(quorum, link.To)
					if inside || link.OfClients() || condition != (cluster.Condition{Cut: condition.Cut}) {
						t.Errorf("%s, seed %d: %v has %+v with quorum %v", claim, seed, link, condition, quorum)
					}
					if _, back := f.links[link.Opposite()]; !back && f.state[link.From] == cluster.Running && f.state[link.To] == cluster.Running &&
						(slices.Contains(quorum, link.From) || slices.Contains(quorum, link.To)) {
						withOneWayCuts++
					}
				}
			})
			if len(outcome.unhealed) > 0 {
				withFaults++
			}
			replay, err := Replay(outcome.events)
			if err != nil {
				t.Fatal(err)
			}
			again := playLiveness(t, replay, claim, seed+1, nil)
			if outcome.quorum == nil || !slices.Equal(again.quorum, outcome.quorum) || !slices.Equal(again.unhealed, outcome.unhealed) {
				t.Errorf("%s, seed %d: quorum %v with %v, but %v with %v in the replay", claim, seed, outcome.quorum, outcome.unhealed, again.quorum, again.unhealed)
			}
		}
		if withFaults < 60 || (withOneWayCuts > 0) != (claim == history.WithPartialPartitions) {
			t.Errorf("%s: %d of 100 checks had faults in place, with %d one-way cuts", claim, withFaults, withOneWayCuts)
		}
	}
}

func TestLivenessExcludesDamagedNodes(t *testing.T) {
	for seed := range uint64(10) {
		outcome := playLiveness(t, mustParseLiveness(t, "bitflip:n1,n4,partition"), history.WithMajority, seed, nil)
		if want := []cluster.Node{"n2", "n3", "n5"}; !slices.Equal(outcome.quorum, want) {
			t.Errorf("seed %d: got the quorum %v, want %v", seed, outcome.quorum, want)
		}
	}
}

func TestLivenessSkipped(t *testing.T) {
	for _, c := range []struct {
		faults string
		claim  history.Availability
		reason string
	}{
		{"kill", "", "not claimed"},
		{"truncate:n1,n2,n3", history.WithMajority, "only 2 of 5 members had undamaged files"},
	} {
		outcome := playLiveness(t, mustParseLiveness(t, c.faults), c.claim, 1, nil)
		skipped := slices.ContainsFunc(outcome.events, func(e history.Event) bool { return e.Type == history.Liveness && e.Reason == c.reason })
		if outcome.quorum != nil || !skipped {
			t.Errorf("%s: got the quorum %v and %+v, want the reason %q", c.faults, outcome.quorum, outcome.events, c.reason)
		}
	}
	if _, err := Parse("liveness", 0); err == nil {
		t.Error("liveness without faults was accepted")
	}
}
