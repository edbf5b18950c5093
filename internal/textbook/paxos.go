package textbook

import (
	"regexp"
	"strconv"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/workloads"
)

const paxosPaper = "Lamport, “Paxos Made Simple”, 2001, "

var paxosClaims = []Claim{
	{
		Name: "paxos-minority", Source: paxosPaper + "§2.2",
		Sentences: []Sentence{
			{Text: "With a minority of nodes down, values are still chosen.", Seen: goesOn(1)},
			{Text: "At most one value is chosen in each Paxos instance.", Never: true, Seen: func(t *Trial) Evidence {
				return t.finds(t.violated() != "", "%d operations on %d registers, history %s", len(t.History.Operations), t.Keys, t.Verdict)
			}},
		},
		Setups: []Setup{{Target: "paxos", Faults: twoThenThreeDown, Repeat: 2}},
	},
	{
		Name: "paxos-duel", Source: paxosPaper + "§2.4",
		Sentences: []Sentence{
			{Text: "Without backoff, dueling proposers can keep any value from being chosen.", Seen: backOff("none", givesUp(10))},
			{Text: "A distinguished proposer prevents this livelock.", Never: true, Seen: only("paxos:leader=yes", givesUp(1))},
			{Text: "Random backoff prevents this livelock, however high the contention on a register.", Never: true, False: true, Seen: only("paxos", givesUp(1))},
		},
		Setups: []Setup{
			{Target: "paxos:proposers=1,backoff=none", Workload: oneRegister, Duration: 2 * second},
			{Target: "paxos:proposers=2,backoff=none", Workload: oneRegister, Duration: 2 * second},
			{Target: "paxos:proposers=3,backoff=none", Workload: oneRegister, Duration: 2 * second},
			{Target: "paxos:backoff=none", Workload: oneRegister, Duration: 2 * second},
			{Target: "paxos", Workload: oneRegister, Duration: 2 * second, Rate: 2000}, // more than a fast machine can decide
			{Target: "paxos:leader=yes", Workload: oneRegister, Duration: 2 * second},
		},
	},
}

// oneRegister is wanted by all clients.
func oneRegister() harness.Workload { return workloads.Register{Keys: 1} }

// backOff has the trials asked whose proposers wait like that after a failure.
func backOff(how string, seen func(*Trial) Evidence) func(*Trial) Evidence {
	is := regexp.MustCompile(`\bbackoff=` + how)
	return onlyIf(func(t *Trial) bool { return is.MatchString(t.Manifest.Options) }, seen)
}

var roundsOf = regexp.MustCompile(`(decided|gave up) .*rounds: (\d+)`)

// givesUp asks whether so many percent of all requests or more were given up, each after a
// second of rounds that others have spoilt.
func givesUp(percent int) func(*Trial) Evidence {
	return func(t *Trial) Evidence {
		var all, gaveUp, rounds int
		for _, line := range t.allLines(roundsOf) {
			words := roundsOf.FindStringSubmatch(line.text)
			count, _ := strconv.Atoi(words[2])
			all, rounds = all+1, rounds+count
			if words[1] == "gave up" {
				gaveUp++
			}
		}
		if all == 0 {
			return misses("no proposer logged its rounds")
		}
		return shows(100*gaveUp >= percent*all, "%.1f rounds per request, %d of %d requests abandoned", float64(rounds)/float64(all), gaveUp, all)
	}
}
