package textbook

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// shows is the evidence of a trial that counts.
func shows(seen bool, format string, figures ...any) Evidence {
	return Evidence{Counts: true, Seen: seen, Figures: fmt.Sprintf(format, figures...)}
}

// finds is shows of what the checker looks for. That nothing was found shows nothing where the
// checker leaves something unknown.
func (t *Trial) finds(found bool, format string, figures ...any) Evidence {
	if !found && t.Reason != "" {
		return misses("the check was inconclusive: %s", t.Reason)
	}
	return shows(found, format, figures...)
}

// misses is that of a trial that does not count.
func misses(format string, why ...any) Evidence {
	return Evidence{Figures: fmt.Sprintf(format, why...)}
}

// counted returns "1 trial" or "2 trials".
func counted(n int, noun string) string {
	return fmt.Sprintf("%d %s", n, plural.Noun(n, noun))
}

// only has the trials of one target asked, as the command line names it, and of no other.
func only(target string, seen func(*Trial) Evidence) func(*Trial) Evidence {
	return onlyIf(func(t *Trial) bool { return t.target() == target }, seen)
}

// onlyIf limits seen to the trials for which applies is true. Others give no evidence.
func onlyIf(applies func(*Trial) bool, seen func(*Trial) Evidence) func(*Trial) Evidence {
	return func(t *Trial) Evidence {
		if !applies(t) {
			return Evidence{}
		}
		return seen(t)
	}
}

// target is the trial's, as the command line names it.
func (t *Trial) target() string {
	return strings.TrimSuffix(t.Manifest.Target+":"+t.Manifest.Options, ":")
}

// A span is from one moment of a run to another.
type span struct{ from, to time.Duration }

func (s span) String() string { return fmt.Sprintf("%.1f s", (s.to - s.from).Seconds()) }

// fault returns how the step of that number, from 1, of the trial's Script was injected,
// and while what time it was in force. Its Type is empty if it was not.
func (t *Trial) fault(step int) (injected history.Event, during span) {
	during.to = t.PhaseBegins(history.Recovery)
	for _, e := range t.Events {
		switch {
		case e.Fault != step:
		case e.Type == history.Inject:
			injected, during.from = e, e.Time
		case e.Type == history.Heal:
			during.to = min(during.to, e.Time-e.Took)
		}
	}
	return injected, during
}

// updates are the operations that change something.
func (t *Trial) updates(yield func(*history.Operation) bool) {
	for i := range t.History.Operations {
		if o := &t.History.Operations[i]; t.Manifest.Kinds.Of(o.Kind).Updates && !yield(o) {
			return
		}
	}
}

// acknowledged counts the updates that were invoked and acknowledged meanwhile, and all
// that were invoked; through that node only, if it is named.
func (t *Trial) acknowledged(s span, node string) (acknowledged, invoked int) {
	for o := range t.updates {
		if o.Invoke < s.from || o.Invoke > s.to || node != "" && o.Node != node {
			continue
		}
		invoked++
		if o.Outcome == history.OK && o.Complete <= s.to {
			acknowledged++
		}
	}
	return acknowledged, invoked
}

// A line is one that a node has written, and in which of its lives, from 1.
type line struct {
	life int
	text string
}

var starts = regexp.MustCompile(`^--- \S+ start (\d+), `)

// lines returns those of the node's standard output and error that match, in their order.
func (t *Trial) lines(node string, pattern *regexp.Regexp) (found []line) {
	for _, name := range []string{"stdout.log", "stderr.log"} {
		text, _ := os.ReadFile(filepath.Join(t.Dir, history.LogsDir, node, name)) // without one, it has said nothing
		life := 0
		for one := range strings.Lines(string(text)) {
			if start := starts.FindStringSubmatch(one); start != nil {
				life, _ = strconv.Atoi(start[1])
			}
			if one = strings.TrimSpace(one); pattern.MatchString(one) {
				found = append(found, line{life, one})
			}
		}
	}
	return found
}

// violated returns the sentence of the trial's first violation that is one of a history;
// empty if there is none.
func (t *Trial) violated() string {
	return xslices.Find(t.Violations, func(v anomaly.Violation) bool { return len(v.Witness) > 0 }).Sentence
}

// allLines returns the matching lines of all nodes.
func (t *Trial) allLines(pattern *regexp.Regexp) []line {
	return xslices.FlatMap(t.Manifest.Nodes, func(node string) []line { return t.lines(node, pattern) })
}
