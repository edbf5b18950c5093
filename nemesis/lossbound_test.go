package nemesis

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
)

func TestOpeningForABoundOnLoss(t *testing.T) {
	const duration = 20 * time.Second
	claim := history.Claim{Guarantees: []string{"loses at most 5s"}}
	for _, c := range []struct {
		text     string
		interval time.Duration
		want     []string
	}{
		{"partition,kill,pause,clock", 0, []string{"kill:leader at 6s for 1ms", "partition:leader at 9.001s for 15s"}},
		{"kill:all", 0, []string{"kill:all at 6s for 1ms"}},
		{"partition,kill:for=1s", 0, []string{"partition:leader at 6s for 15s"}},
		{"pause,kill:follower", 0, nil},
		{"partition,kill:every=1s", 0, nil},
		{"partition,kill", time.Second, nil},
	} {
		adapted, extra := parse(t, c.text, c.interval).ForClaim(claim)
		faults, _, err := adapted.(Schedule).planWithOpening(cluster.Names(3), nil, duration+extra, rand.New(rand.NewPCG(1, 0)))
		var got []string
		for _, f := range faults {
			if f.begin < extra {
				got = append(got, fmt.Sprintf("%s:%s at %v for %v", f.family.Name, f.shape.Name, f.begin, f.end-f.begin))
			}
		}
		if err != nil || !slices.Equal(got, c.want) || len(faults) == len(got) {
			t.Errorf("%s: %d faults open with %q, want %q (%v)", c.text, len(faults), got, c.want, err)
		}
	}
}

func TestAShortPhaseHasNoOpening(t *testing.T) {
	adapted, extra := Kills().ForClaim(history.Claim{Guarantees: []string{"loses at most 1h"}})
	faults, _, err := adapted.(Schedule).planWithOpening(cluster.Names(3), nil, time.Minute, rand.New(rand.NewPCG(1, 0)))
	if err != nil || extra != 0 || faults[0].begin != 0 {
		t.Errorf("the phase grows by %v and has %q (%v)", extra, lines(faults), err)
	}
}

func TestOpeningForABoundOnOutages(t *testing.T) {
	for available, want := range map[history.Availability][]string{
		"":                   nil, // the recovery phase tests it
		history.WithMajority: {"kill:leader at 1s for 11s", "partition:leader at 15s for 11s"},
	} {
		adapted, extra := parse(t, "partition,kill", 0).ForClaim(history.Claim{Guarantees: []string{"unavailable for at most 10s"}, Available: available})
		faults, _, err := adapted.(Schedule).planWithOpening(cluster.Names(3), nil, 20*time.Second+extra, rand.New(rand.NewPCG(1, 0)))
		var got []string
		for _, f := range faults {
			if f.begin < extra {
				got = append(got, fmt.Sprintf("%s:%s at %v for %v", f.family.Name, f.shape.Name, f.begin, f.end-f.begin))
			}
		}
		if err != nil || !slices.Equal(got, want) {
			t.Errorf("available: %q opens with %q, want %q (%v)", available, got, want, err)
		}
	}
}
