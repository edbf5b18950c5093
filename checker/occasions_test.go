package checker

import (
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/leadership"
	"github.com/rashomon-io/rashomon/internal/analysis/script"
	"github.com/rashomon-io/rashomon/internal/fault/family"
)

const someOperations = "p1 n1 write x 1 [1,2] ok; p1 n1 read x -> 1 [3,4] ok;"

func checkGuarantee(t *testing.T, model Model, guarantee, text string, events ...history.Event) Result {
	run := script.Parse(t, strings.ReplaceAll(text, ";", "\n"))
	run.Events = append(run.Events, events...)
	run.Manifest.Claim = guaranteeing(guarantee)
	return checkWithWitnesses(t, run, model)
}

func TestUnknownTimeInAnOverlap(t *testing.T) {
	const overlap = someOperations + "led n1 from 1 to 13; led n2 from 10 to 30"
	again := func(until time.Duration, resumes bool) history.Event {
		return leadership.Span{Node: "n1", From: 14 * time.Second, To: until * time.Second, Answers: 2, Resumes: resumes}.Event()
	}
	pause := history.Event{Time: 13200 * time.Millisecond, Type: history.Inject, Fault: 1, Family: family.Pause.Name, Nodes: []string{"n1"}}
	resume := pause
	resume.Time, resume.Type = 13500*time.Millisecond, history.Heal
	for name, c := range map[string]struct {
		events []history.Event
		want   Conformance
	}{
		"it said no in between":      {[]history.Event{again(17, false)}, AsClaimed},
		"its query failed":           {[]history.Event{again(17, true)}, Undecided},
		"too short even so":          {[]history.Event{again(15, true)}, AsClaimed},
		"too long even without that": {[]history.Event{again(20, true)}, NotAsClaimed},
		"it was paused in between":   {[]history.Event{pause, resume, again(17, true)}, AsClaimed},
	} {
		if r := checkGuarantee(t, Register, "one leader within 5s", overlap, c.events...); r.AsClaimed != c.want {
			t.Errorf("%s: got %s, with %+v", name, r.AsClaimed, r.Promises[0])
		}
	}
}

func TestGuaranteeThatNothingCouldBreakIsNotChecked(t *testing.T) {
	for _, c := range []struct {
		model           Model
		guarantee, text string
	}{
		{Register, "one leader", someOperations + "led n1 from 1 to 10"},
		{Register, "one leader within 1m", someOperations + "led n1 from 1 to 10; led n2 from 11 to 20"},
		{Register, "sequential", "p1 n1 write x 1 [1,2] ok; p2 n2 read x -> 1 [3,4] ok"},
		{Register, "causal", "p1 n1 write x 1 [1,2] ok; p2 n2 read x -> 1 [3,4] ok"},
		{Lock, "lock lease of 2s", "p1 n1 acquire l [1,1.1] ok; p1 n1 release l [2,2.1] ok; p2 n2 acquire l [2.5,2.6] ok"},
	} {
		r := checkGuarantee(t, c.model, c.guarantee, c.text)
		want := Undecided
		if c.guarantee == "one leader within 1m" { // The history's own length rules the bound out.
			want = AsClaimed
		}
		if p := r.Promises[0]; p.Status != NotChecked || !p.Unexercised || r.AsClaimed != want {
			t.Errorf("%s: got %s, with %+v", c.guarantee, r.AsClaimed, p)
		}
	}
}
