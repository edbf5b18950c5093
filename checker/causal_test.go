package checker

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/harness/history"
)

func TestCausalRegisters(t *testing.T) {
	const (
		chain    = "p0 n1 write post 1 [1,2] ok; p0 n1 write link 2 [3,4] ok; p1 n2 read link -> 2 [5,6] ok;"
		relayed  = "p0 n1 write post 1 [1,2] ok; p1 n2 read post -> 1 [3,4] ok; p1 n2 write link 2 [5,6] ok; p2 n3 read link -> 2 [7,8] ok;"
		notOrder = "no order of the writes"
	)
	checkCases(t, guaranteeing(history.Causal), map[string]verdictCase{
		"a link without its post": {Register, chain + "p1 n2 read post [7,8] ok", nil, NotAsClaimed, notOrder},
		"another process is late": {Register, chain + "p1 n2 read post -> 1 [7,8] ok; p2 n3 read post [7,8] ok", nil, AsClaimed, "not: not checked"},
		"through a third process": {Register, relayed + "p2 n3 read post [9,10] ok", nil, NotAsClaimed, notOrder},
		"through a swap":          {Register, chain + "p1 n2 cas link 2 3 [7,8] ok; p2 n3 read link -> 3 [9,10] ok; p2 n3 read post [11,12] ok", nil, NotAsClaimed, notOrder},
		"a delete":                {Register, "p0 n1 write post 1 [0,0.5] ok;" + strings.Replace(chain, "write post 1", "delete post", 1) + "p1 n2 read post -> 1 [7,8] ok", nil, NotAsClaimed, notOrder},
		"an unknown write":        {Register, "p0 n1 write x 1 [1,2] info; p1 n2 read x -> 1 [3,4] ok; p2 n3 read x [5,6] ok; p2 n3 write y 1 [7,8] ok", nil, Undecided, "cannot check causal"},
		"not sequential":          {Register, "p1 n1 write x 1 [0,1] ok; p1 n1 read y [2,3] ok; p2 n2 write y 1 [0,1] ok; p2 n2 read x [2,3] ok", nil, AsClaimed, "not: not checked"},
	})
}

// replicatedRegisters returns a history of three replicas in which the last writer wins. They exchange their whole
// states, which keeps causality, or single keys, which does not.
func replicatedRegisters(seed uint64, wholeStates bool) string {
	random, keys := rand.New(rand.NewPCG(seed, 0)), []string{"x", "y", "z"}
	replicas := []map[string]int{{}, {}, {}}
	var steps []string
	for now := 1; now < 300; now++ {
		i, key := random.IntN(3), keys[random.IntN(3)]
		step := func(what string) {
			steps = append(steps, fmt.Sprintf("p%d n%d %s [%d,%[4]d.5] ok", i, i+1, what, now))
		}
		switch value, found := replicas[i][key]; {
		case random.IntN(4) == 0:
			from := replicas[random.IntN(3)]
			for _, sent := range slices.Sorted(maps.Keys(from)) {
				if wholeStates || sent == key {
					replicas[i][sent] = max(replicas[i][sent], from[sent])
				}
			}
		case random.IntN(4) == 0:
			replicas[i][key] = now
			step(fmt.Sprint("write ", key, " ", now))
		case found:
			step(fmt.Sprint("read ", key, " -> ", value))
		default:
			step("read " + key)
		}
	}
	return strings.Join(steps, ";")
}

func TestCausalReplication(t *testing.T) {
	const seeds = 20
	broken := 0
	for seed := range uint64(seeds) {
		r := checkScript(t, Register, replicatedRegisters(seed, true), guaranteeing(history.Causal))
		if p := r.Promises[0]; p.Status != Held || r.Verdict != Invalid {
			t.Errorf("seed %d: got %+v in a history that is %s; want it to hold without linearizability", seed, p, r.Verdict)
		}
		if checkScript(t, Register, replicatedRegisters(seed, false), guaranteeing(history.Causal)).AsClaimed == NotAsClaimed {
			broken++
		}
	}
	if broken < seeds/2 { // a process does not always read a key that it lacks
		t.Errorf("replicating single keys broke the guarantee in only %d of %d histories", broken, seeds)
	}
}
