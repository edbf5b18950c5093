package pacing

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/service"
)

// A step of a script is one fault in a three-node cluster, and how the system responds to it.
type step struct {
	family, victim string
	oneWay         bool
	notLast        bool // a later partition can be held instead
	// The times are since the injection, and zero means never.
	elects  time.Duration // n2 or n3 takes over the victim's shards
	commits time.Duration // updates succeed again; negative means that they never stop
	deposed bool          // until then, updates are redirected to the victim, which acknowledges them
	// asked means that clients also try the victim, and keepsServing that it acknowledges their updates.
	asked, keepsServing bool
	restart             time.Duration // from the heal until the system serves
}

// play runs a script in which each fault is planned to last 1 s, with 1 s between faults. It returns
// a line for each failover, wait and heal. A nil leaders means that the system names none.
func play(config Config, leaders []Leadership, script []step) (lines []string, minLoad float64) {
	config.Extends, config.Limit, config.LimitText = config.Allowance == 0, 45*time.Second, "the limit"
	config.Timeout, config.HasLeader = 250*time.Millisecond, leaders != nil
	config.Ledger = service.NewLedger(false)
	config.MustSurvive = func(fault history.Event) bool { return !IsOneWay(fault) }
	p, leaders, minLoad := New(config), slices.Clone(leaders), 1.0
	var now, injected, serves time.Duration
	var current *step
	note := func(events []history.Event) {
		for _, e := range events {
			if e.Type == history.Failover {
				lines = append(lines, strings.TrimSpace(fmt.Sprintf("%d: failover after %.0f s %s", e.Fault, (now-injected).Seconds(), e.Leader)))
			} else {
				lines = append(lines, strings.TrimSpace(fmt.Sprintf("%d: waited %.0f s for %s %s", e.Fault, e.Took.Seconds(), e.Detail, e.Reason)))
			}
		}
	}
	tick := func(length time.Duration) {
		o := history.Operation{Kind: history.Write, Key: "k", Node: "n3", Invoke: now, Complete: now + length, Outcome: history.OK}
		now += length
		if s := current; s != nil {
			other := map[string]string{"n1": "n2", "n2": "n3", "n3": "n2"}[s.victim]
			o.Node = other
			for i, l := range leaders {
				if l.Node == s.victim && s.elects > 0 && now >= injected+s.elects {
					leaders[i].Node, leaders[i].Term = other, l.Term+1
				}
			}
			if s.commits == 0 || now < injected+s.commits {
				o.ServedBy = s.victim
				if !s.deposed {
					o.ServedBy, o.Outcome = "", history.Info
				}
			}
		} else if now < serves {
			o.Outcome = history.Info
		}
		if leaders != nil {
			note(p.Leaders(now, now, leaders))
		}
		config.Ledger.Observe(&o, nil, config.Timeout)
		note(p.Completed(&o))
		if s := current; s != nil && s.asked {
			o.Node, o.Outcome = s.victim, history.Info
			if s.keepsServing {
				o.Outcome = history.OK
			}
			note(p.Completed(&o))
		}
	}
	pace := func(next history.Event) {
		for range 50 {
			tick(Poll)
		}
		for next.Planned = now; ; {
			decision := p.Decide(now, next, now >= serves)
			note(decision.Events)
			minLoad = min(minLoad, decision.Load)
			if decision.Sleep == 0 {
				return
			}
			tick(decision.Sleep)
		}
	}
	for i, s := range script {
		fault := history.Event{Type: history.Inject, Fault: i + 1, Family: s.family}
		pace(fault)
		fault.Nodes, fault.NoLeader = []string{s.victim}, leaders == nil
		if s.family == "partition" {
			fault.Links = []string{s.victim + ">n9", "n9>" + s.victim}
			if s.oneWay {
				fault.Links = fault.Links[:1]
			}
		}
		p.Injected(now, fault, 3)
		current, injected = &s, now
		heal := history.Event{Type: history.Heal, Fault: i + 1, Family: s.family}
		if s.notLast {
			heal.Detail = AnotherCutFollows
		}
		pace(heal)
		p.Healed(now, heal)
		lines = append(lines, fmt.Sprintf("%d: %s lasted %.0f s", i+1, s.family, (now-injected).Seconds()))
		current, serves = nil, now+s.restart
	}
	return lines, minLoad
}

func TestScripts(t *testing.T) {
	const s, available = time.Second, -1
	one := []Leadership{{Node: "n1", Term: 1}}
	for name, c := range map[string]struct {
		config  Config
		leaders []Leadership
		script  []step
		want    string
	}{
		"a fault is held until the new leader commits": {
			leaders: one,
			script:  []step{{family: "pause", victim: "n1", elects: 2 * s, commits: 8 * s}},
			want: `1: failover after 2 s n2
				1: waited 9 s for failover
				1: pause lasted 10 s`,
		},
		"a deposed leader's acknowledgements do not count": {
			leaders: one,
			script:  []step{{family: "partition", victim: "n1", elects: 2 * s, commits: 12 * s, deposed: true}},
			want: `1: failover after 2 s n2
				1: waited 14 s for failover
				1: partition lasted 15 s`,
		},
		"a quick failover after a kill does not shorten a partition": {
			leaders: one,
			script: []step{
				{family: "kill", victim: "n1", elects: s / 5, commits: s / 5},
				{family: "partition", victim: "n2", oneWay: true, elects: 16 * s, commits: 16 * s},
			},
			want: `1: failover after 0 s n2
				1: kill lasted 1 s
				2: failover after 16 s n3
				2: waited 18 s for failover
				2: partition lasted 19 s`,
		},
		"the new leader may lead another shard": {
			leaders: []Leadership{{"n1", "a", 1}, {"n2", "b", 7}, {"n3", "c", 3}},
			script:  []step{{family: "pause", victim: "n1", elects: 4 * s, commits: available}},
			want: `1: failover after 4 s n2
				1: waited 4 s for failover
				1: pause lasted 5 s`,
		},
		"a leader that is never replaced costs one wait for each family": {
			leaders: one,
			script:  []step{{family: "kill", victim: "n1"}, {family: "kill", victim: "n1"}, {family: "pause", victim: "n1"}, {family: "pause", victim: "n1"}},
			want: `1: waited 45 s for failover no failover within the limit
				1: kill lasted 46 s
				2: kill lasted 1 s
				3: waited 45 s for failover no failover within the limit
				3: pause lasted 46 s
				4: pause lasted 1 s`,
		},
		"a family is tried again if the system can fail over": {
			leaders: one,
			script: []step{
				{family: "kill", victim: "n1", elects: 10 * s, commits: 10 * s},
				{family: "partition", victim: "n2"}, {family: "partition", victim: "n2"},
				{family: "partition", victim: "n2", elects: 12 * s, commits: 12 * s},
			},
			want: `1: failover after 10 s n2
				1: waited 12 s for failover
				1: kill lasted 13 s
				2: waited 4 s for service
				2: waited 45 s for failover no failover within the limit
				2: partition lasted 46 s
				3: waited 4 s for service
				3: waited 15 s for failover no failover within 1.5 times the slowest failover so far
				3: partition lasted 16 s
				4: waited 4 s for service
				4: failover after 12 s n3
				4: waited 14 s for failover
				4: partition lasted 15 s`,
		},
		"a standstill under a one-way cut decides nothing": {
			script: []step{{family: "partition", victim: "n1", oneWay: true}, {family: "kill", victim: "n2"}, {family: "kill", victim: "n1"}},
			want: `1: waited 45 s for failover no failover within the limit
				1: partition lasted 46 s
				2: waited 45 s for failover no failover within the limit
				2: kill lasted 46 s
				3: kill lasted 1 s`,
		},
		"a standstill that is always excused ends": {
			config: Config{Aftereffects: func() bool { return true }},
			script: []step{{family: "kill", victim: "n1"}, {family: "kill", victim: "n1"}, {family: "kill", victim: "n1"}},
			want: `1: waited 135 s for failover no failover within the limit
				1: kill lasted 136 s
				2: waited 135 s for failover no failover within the limit
				2: kill lasted 136 s
				3: kill lasted 1 s`,
		},
		"one absence that leaves a majority outlasts a bound": {
			config: Config{Outlast: 11 * s}, leaders: one,
			script: []step{
				{family: "partition", victim: "n3", oneWay: true, commits: available},
				{family: "kill", victim: "n1", elects: s / 5, commits: s / 5},
				{family: "kill", victim: "n2", elects: s / 5, commits: s / 5},
			},
			want: `1: partition lasted 1 s
				2: failover after 0 s n2
				2: waited 10 s for failover
				2: kill lasted 11 s
				3: failover after 0 s n3
				3: kill lasted 1 s`,
		},
		"a declaration avoids all waits": {
			config: Config{NoFailover: true}, leaders: one,
			script: []step{{family: "kill", victim: "n1"}},
			want:   `1: kill lasted 1 s`,
		},
		"without knowledge there is one fruitless wait": {
			script: []step{{family: "kill", victim: "n1"}, {family: "pause", victim: "n2"}, {family: "partition", victim: "n1", commits: available}},
			want: `1: waited 45 s for failover no failover within the limit
				1: kill lasted 46 s
				2: pause lasted 1 s
				3: partition lasted 1 s`,
		},
		"a guess does not use up the wait that an outage needs": {
			script: []step{
				{family: "partition", victim: "n2", commits: available, notLast: true},
				{family: "kill", victim: "n1", commits: 7 * s},
				{family: "partition", victim: "n2", commits: available},
			},
			want: `1: partition lasted 1 s
				2: failover after 8 s
				2: waited 8 s for failover
				2: kill lasted 9 s
				3: waited 45 s for failover none was needed, because the other nodes kept serving
				3: partition lasted 46 s`,
		},
		"in real time, a guess ends when it has hit only a follower": {
			config: Config{RealTime: true},
			script: []step{{family: "partition", victim: "n2", commits: available, asked: true}},
			want: `1: waited 1 s for failover none was needed, because the other nodes kept serving
				1: partition lasted 2 s`,
		},
		"but not if the victim may be a leader": {
			config: Config{RealTime: true},
			script: []step{{family: "partition", victim: "n2", commits: available, asked: true, keepsServing: true}},
			want: `1: waited 45 s for failover none was needed, because the other nodes kept serving
				1: partition lasted 46 s`,
		},
		"waits for failovers leave those for service alone": {
			leaders: one,
			script: []step{
				{family: "kill", victim: "n1"}, {family: "pause", victim: "n1"}, {family: "partition", victim: "n1", restart: 21 * s},
				{family: "kill", victim: "n2", commits: available},
			},
			want: `1: waited 45 s for failover no failover within the limit
				1: kill lasted 46 s
				2: waited 45 s for failover no failover within the limit
				2: pause lasted 46 s
				3: waited 45 s for failover no failover within the limit
				3: partition lasted 46 s
				4: waited 23 s for service
				4: kill lasted 1 s`,
		},
		"faults on a system that stays down are reported": {
			config: Config{NoFailover: true},
			script: []step{
				{family: "kill", victim: "n1", restart: time.Hour}, {family: "kill", victim: "n1", restart: time.Hour}, {family: "kill", victim: "n1", restart: time.Hour},
				{family: "kill", victim: "n1", commits: available, restart: 5 * s}, {family: "kill", victim: "n1"},
			},
			want: `1: kill lasted 1 s
				2: waited 45 s for service no service within the limit
				2: kill lasted 1 s
				3: kill lasted 1 s
				4: waited 0 s for service no service within the limit
				4: kill lasted 1 s
				5: waited 5 s for service
				5: kill lasted 1 s`,
		},
		"one wait outlasts the recovery timeout": {
			config: Config{NoFailover: true, Recovery: func() time.Duration { return time.Minute }},
			script: []step{
				{family: "kill", victim: "n1", restart: 90 * s}, {family: "kill", victim: "n1", commits: available},
				{family: "kill", victim: "n1"}, {family: "kill", victim: "n1", restart: 90 * s}, {family: "kill", victim: "n1"},
			},
			want: `1: kill lasted 1 s
				2: waited 74 s for service no service within the recovery timeout
				2: kill lasted 1 s
				3: kill lasted 1 s
				4: kill lasted 1 s
				5: waited 45 s for service no service within the limit
				5: kill lasted 1 s`,
		},
		"a fixed duration reserves time for a partition": {
			config: Config{Allowance: 20 * s, Cuts: true}, leaders: one,
			script: []step{{family: "kill", victim: "n1"}, {family: "partition", victim: "n1", elects: 8 * s, commits: 8 * s}},
			want: `1: waited 10 s for failover no failover in the remaining wait time; use a longer --duration
				1: kill lasted 11 s
				2: failover after 8 s n2
				2: waited 9 s for failover
				2: partition lasted 10 s`,
		},
		"prescribed waits ignore the system": {
			config: Config{Waits: []history.Wait{{Fault: 2, Heal: true, Length: 6 * s}}}, leaders: one,
			script: []step{{family: "kill", victim: "n1"}, {family: "kill", victim: "n1"}},
			want: `1: kill lasted 1 s
				2: waited 6 s for
				2: kill lasted 7 s`,
		},
	} {
		t.Run(name, func(t *testing.T) {
			got, _ := play(c.config, c.leaders, c.script)
			if diff := cmp.Diff(strings.Split(strings.ReplaceAll(c.want, "\t", ""), "\n"), got); diff != "" {
				t.Errorf("-want +got:\n%s", diff)
			}
		})
	}
}

func TestLoadFallsOnlyWhileWaitsExtendThePhase(t *testing.T) {
	script := []step{{family: "partition", victim: "n1", commits: -1}}
	if _, load := play(Config{}, nil, script); load > 0.1 {
		t.Errorf("the load fell to %.2f in a wait of 45 s, want less than a tenth", load)
	}
	if _, load := play(Config{Allowance: time.Hour}, nil, script); load != 1 {
		t.Errorf("the load fell to %.2f in a phase of fixed length", load)
	}
}

func TestSuccessor(t *testing.T) {
	for name, c := range map[string]struct {
		before, after []Leadership
		want          string
	}{
		"the deposed leader still claims to lead": {[]Leadership{{"n1", "", 1}}, []Leadership{{"n1", "", 1}, {"n2", "", 2}}, "n2"},
		"an election in another shard":            {[]Leadership{{"n1", "a", 1}, {"n2", "b", 1}}, []Leadership{{"n3", "b", 2}}, ""},
		"an outranked claim":                      {[]Leadership{{"n1", "a", 5}}, []Leadership{{"n1", "a", 5}, {"n2", "a", 4}}, ""},
		"the leader of an unnamed shard":          {[]Leadership{{"n1", "", 1}, {"n2", "", 1}}, []Leadership{{"n2", "", 2}}, ""},
	} {
		var l leaders
		l.update(c.before)
		before := l.incumbents()
		l.update(c.after)
		if got := successor(before, l.last, []string{"n1"}); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

// In a sharded system, the other shards go on acknowledging updates while the new leader cannot.
func TestHoldWaitsForTheShardThatLostItsLeader(t *testing.T) {
	const elects, commits = 2 * time.Second, 6 * time.Second
	p := New(Config{Ledger: service.NewLedger(false), Extends: true, Limit: time.Minute, Timeout: MinTimeout, HasLeader: true})
	leaders := []Leadership{{"n1", "a", 1}, {"n2", "b", 1}}
	fault := history.Event{Type: history.Inject, Fault: 1, Family: "kill", Nodes: []string{"n1"}}
	p.Decide(0, fault, true)
	p.Leaders(0, 0, leaders)
	p.Injected(0, fault, 3)
	now := Poll
	for fault.Type = history.Heal; p.Decide(now, fault, false).Sleep > 0; now += Poll {
		if now >= elects {
			leaders[0] = Leadership{"n2", "a", 2}
		}
		p.Leaders(now, now, leaders)
		for _, key := range []string{"a", "b"} {
			o := history.Operation{Kind: history.Write, Key: key, Node: "n2", Invoke: now, Complete: now, Outcome: history.OK}
			if key == "a" && now < commits {
				o.Outcome = history.Info
			}
			p.config.Ledger.Observe(&o, nil, MinTimeout)
			p.Completed(&o)
		}
	}
	if now < commits || now > commits+maxLinger {
		t.Errorf("the fault was healed after %v, want soon after %v", now, commits)
	}
}
