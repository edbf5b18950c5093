package service

import (
	"slices"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/opclass"
	"github.com/rashomon-io/rashomon/internal/guarantee/defaults"
)

// runWithOutages returns a run of 6 s, in which each node fails during its span.
func runWithOutages(ofN1, ofN2 Span) *history.Run {
	return newRun(6*time.Second, func(at time.Duration) []history.Operation {
		return slices.Concat(readAndWrite(at, "n1", failsDuring(ofN1, at)), readAndWrite(at, "n2", failsDuring(ofN2, at)))
	})
}

func seconds(from, to time.Duration) Span { return Span{from * time.Second, to * time.Second} }

func TestObservationsTakeASmallShareOfTheRate(t *testing.T) {
	for rate, want := range map[float64]time.Duration{0: DefaultInterval, 1000: DefaultInterval, 40: time.Second} {
		if got := Interval(rate, 3); got.Round(ms) != want {
			t.Errorf("at the rate %v: got %v, want %v", rate, got, want)
		}
	}
}

func TestTheLoadEndsBeforeTheFinalReads(t *testing.T) {
	run := runWithOutages(Span{}, Span{})
	run.Events = append(run.Events, history.Event{Type: history.PhaseBegins, Phase: history.Final, Time: 4 * time.Second})
	if got := LoadEnd(run); !near(got, 4*time.Second) {
		t.Errorf("got %v", got)
	}
}

func TestAGroupIsDownOnlyWhileAllItsNodesAre(t *testing.T) {
	record := Of(runWithOutages(seconds(1, 3), seconds(2, 4)))
	timeline := record.Timeline(opclass.Reads, bothNodes, record.Load())
	if got := timeline.Longest(); !near(got.From, 2*time.Second) || !near(got.To, 3*time.Second) || !timeline.Resumes(got) {
		t.Errorf("got %+v", timeline)
	}
}

func TestATimeWithoutRequestsIsUnmeasured(t *testing.T) {
	pause := seconds(2, 4)
	record := Of(newRun(6*time.Second, func(at time.Duration) []history.Operation {
		if pause.Contains(at) {
			return nil
		}
		return readAndWrite(at, "n1", ok)
	}))
	timeline := record.Timeline(opclass.Reads, record.Nodes(), record.Load())
	if timeline.Down() != 0 || !near(timeline.LongestSilence(), pause.Length()) {
		t.Errorf("got %+v", timeline)
	}
	if got := record.Unmeasured(record.Load()); !near(got, pause.Length()) {
		t.Errorf("%v were unmeasured, want %v", got, pause.Length())
	}
}

func TestOnlyAnUnusualWaitIsAnOutage(t *testing.T) {
	const stall = 300 * ms
	for usual, wantOutage := range map[time.Duration]bool{ms: true, stall: false} {
		var requests []request
		var now time.Duration
		for i := range 30 {
			latency := usual
			if i == 10 {
				latency = stall
			}
			requests = append(requests, request{Span: Span{now, now + latency}, reply: opclass.Answered, connected: true})
			now += latency
		}
		periods := periodsOf(requests, DefaultInterval, testTimeout)
		if got := slices.ContainsFunc(periods, func(p period) bool { return p.state == down }); got != wantOutage {
			t.Errorf("if requests usually take %v: got %v", usual, periods)
		}
	}
}

func TestADroppedRequestDoesNotExtendAnOutage(t *testing.T) {
	dropped := request{Span: Span{10 * ms, time.Second}, reply: opclass.TimedOut}
	prompt := request{Span: Span{200 * ms, 201 * ms}, reply: opclass.Answered}
	g := gap{Span: Span{0, prompt.To}, after: &prompt, patience: Noticeable}
	if got := g.failures([]request{dropped, prompt}); !slices.Equal(got, []Span{{dropped.From, dropped.From}}) {
		t.Errorf("got %v", got)
	}
}

func TestAClassThatWasNeverServedHasNoOutage(t *testing.T) {
	record := Of(newRun(3*time.Second, func(at time.Duration) []history.Operation {
		return []history.Operation{operation(at, "n1", history.Read, ok), operation(at, "n1", history.Write, refuses)}
	}))
	if got := record.Outages(record.Nodes(), record.Load()); len(got) > 0 {
		t.Errorf("got %v", got)
	}
}

func TestOverloadExplainsTimeoutsOnlyAfterSlowAnswers(t *testing.T) {
	outage := seconds(3, 5)
	for latency, want := range map[time.Duration]time.Duration{ms: outage.From, 800 * ms: outage.To} {
		record := Of(newRun(outage.To, func(at time.Duration) []history.Operation {
			if outage.Contains(at) {
				return []history.Operation{operation(at, "n1", history.Write, hangs)}
			}
			o := operation(at, "n1", history.Write, ok)
			o.Complete = at + latency
			return []history.Operation{o}
		}))
		if got := record.OverloadEnds(opclass.Updates, record.Nodes(), outage); got != want {
			t.Errorf("after answers in %v: got %v, want %v", latency, got, want)
		}
	}
}

func TestRecoveryWaitsForEachNode(t *testing.T) {
	rest := seconds(3, 6)
	for name, c := range map[string]struct {
		ofN2       Span
		leaderOnly bool
		want       time.Duration
	}{
		"at once":         {seconds(2, 3), false, rest.From},
		"late":            {seconds(2, 5), false, 5 * time.Second},
		"never":           {seconds(2, 6), false, history.Never},
		"it never served": {seconds(0, 6), false, rest.From},
		"only the leader": {seconds(2, 6), true, rest.From},
	} {
		run := runWithOutages(Span{}, c.ofN2)
		run.Manifest.LeaderOnly = c.leaderOnly
		if got := Of(run).Recovered(seconds(0, 1), rest, nil); !near(got, c.want) {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}

func TestFirstAnswerAndTheFailureBeforeIt(t *testing.T) {
	answers := AnswersOf(runWithOutages(Span{}, seconds(2, 4)))
	if answer, failed := answers.First(3*time.Second, "n2"); answer.From != 4*time.Second || failed != 3*time.Second {
		t.Errorf("n2: got %v and %v", answer, failed)
	}
	if answer, failed := answers.First(3*time.Second, "n2", "n1"); answer.From != 3*time.Second || failed != history.Never {
		t.Errorf("both: got %v and %v", answer, failed)
	}
}

func TestSilences(t *testing.T) {
	for name, c := range map[string]struct {
		ofN2   Span
		exempt []Span
		want   int
	}{
		"too long":             {seconds(2, 5), nil, 1},
		"within the limit":     {seconds(2, 3), nil, 0},
		"exempt":               {seconds(2, 5), []Span{seconds(2, 5)}, 0},
		"starting after it":    {seconds(2, 6), []Span{seconds(2, 3)}, 0},
		"after having started": {seconds(3, 6), []Span{seconds(1, 2)}, 1},
	} {
		run := runWithOutages(Span{}, c.ofN2)
		run.Manifest.Nodes = bothNodes
		if found, _ := Silences(run, 2*time.Second, false, func(string) []Span { return c.exempt }); len(found) != c.want {
			t.Errorf("%s: got %+v", name, found)
		}
	}
}

func TestShares(t *testing.T) {
	for name, c := range map[string]struct {
		fails                   func(request int) bool
		unrecovered, alternated bool
	}{
		"none fail":           {func(int) bool { return false }, false, false},
		"one in two":          {func(i int) bool { return i%2 == 0 }, true, true},
		"nine in ten":         {func(i int) bool { return i%10 != 0 }, true, true},
		"an outage that ends": {func(i int) bool { return i < 70 }, true, false},
	} {
		run := newRun(6*time.Second, func(at time.Duration) []history.Operation {
			if at >= time.Second && c.fails(int(at/(50*ms))) {
				return []history.Operation{operation(at, "n1", history.Write, fails)}
			}
			return []history.Operation{operation(at, "n1", history.Write, ok)}
		})
		run.Manifest.Defaults = defaults.All()
		shares := SharesOf(run, seconds(1, 6))
		if len(shares) != 1 || shares[0].Unrecovered() != c.unrecovered || shares[0].Alternated() != c.alternated {
			t.Errorf("%s: got %+v", name, shares)
		}
	}
}

func TestANodeIsSilentEvenIfItNeverServed(t *testing.T) {
	for ofN2, want := range map[Span]bool{seconds(0, 6): true, seconds(0, 4): false} {
		run := runWithOutages(Span{}, ofN2)
		run.Manifest.Nodes = bothNodes
		if got := Of(run).HasSilentNode(3 * time.Second); got != want {
			t.Errorf("if n2 fails during %v: got %t, want %t", ofN2, got, want)
		}
	}
}
