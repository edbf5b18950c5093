package reported

import (
	"regexp"
	"slices"
	"strings"
	"testing"
)

const (
	restartWords = `(kill|power loss|stop) of `
	absenceWords = `(partition|pause|kill|power loss|stop) (of|between) `
	// theNode stands for the nodes that gave the wrong answer, led then, crashed or stayed down.
	theNode = `(n\d+(, | and ))*NODE\b`
)

// causePatterns says what the rows about a failure's cause must contain, for each value of the column "cause".
var causePatterns = map[string]string{
	"restart":             restartWords + `|restart of all`,
	"restart of the node": restartWords + theNode + `|restart of all`,
	"power loss":          `power loss of`,
	"absence":             absenceWords,
	"absence of the node": absenceWords + theNode,
	"change of leader":    `while it led|took over|leadership transfer|` + absenceWords + `FORMER\b|(kill|power loss|stop) of n\d+(,| and)`,
	"delay":               `latency|late message|lost message|lost reply|packet loss|flaky|slow|delayed|stall|pause of`,
	"wrong clock":         `wrong clock`,
	"nothing":             `nothing that was injected`,
}

// A grade says whether a summary names the right cause.
type grade string

const (
	right  grade = "right"
	wrong  grade = "wrong"
	absent grade = "absent"
)

var (
	causeRows    = regexp.MustCompile(`(?m)^(cause|needed|likely cause) +.*(\n {15}.*)*`)
	changesRow   = regexp.MustCompile(`(?m)^at its nodes +.*(\n {15}.*)*`)
	undecided    = regexp.MustCompile(`and perhaps some of .*`)
	witnessLine  = regexp.MustCompile(`(?m)^ {4}p\d+ on (n\d+)`)
	troubledNode = regexp.MustCompile(`(n\d+) (?:crashed|did not|took over|was elected|had led)`)
	formerLeader = regexp.MustCompile(`took over from (n\d+)`)
)

// grade compares the cause in a summary with the bug's.
func (r row) grade(summary string) grade {
	oneLine := func(texts ...string) string { return strings.Join(strings.Fields(strings.Join(texts, " ")), " ") }
	named := undecided.ReplaceAllString(oneLine(causeRows.FindAllString(summary, -1)...), "")
	if named == "" || strings.HasPrefix(named, "cause not found") {
		return absent
	}
	captured := func(pattern *regexp.Regexp, text string) (nodes []string) {
		for _, match := range pattern.FindAllStringSubmatch(text, -1) {
			nodes = append(nodes, match[1])
		}
		return nodes
	}
	withoutCause, clients := oneLine(causeRows.ReplaceAllString(summary, "")), captured(witnessLine, summary)
	nodes := append(captured(troubledNode, withoutCause), clients[max(len(clients)-1, 0):]...)
	oneOf := func(nodes []string) string { return "(" + strings.Join(append(nodes, "no node"), "|") + ")" }
	fill := strings.NewReplacer("NODE", oneOf(nodes), "FORMER", oneOf(captured(formerLeader, oneLine(changesRow.FindString(summary)))))
	if slices.ContainsFunc(r.causes, func(name string) bool {
		return regexp.MustCompile(fill.Replace(causePatterns[name])).MatchString(named)
	}) {
		return right
	}
	return wrong
}

func TestOnlyTheRightFaultAtTheRightNodeCounts(t *testing.T) {
	const witness = "    p1 on n1  write(k, 1)\n    p2 on n2  read(k) = nothing\n\n"
	bug := row{causes: []string{"restart of the node"}}
	for rows, want := range map[string]grade{
		"needed         kill of n2 at 1.000 s": right,
		"likely cause   power loss of n1 and\n               n3 at 1.000 s\nat its nodes   n3 took over from n1": right,
		"needed         kill of n1 at 1.000 s":                              wrong,
		"needed         pause of n2 at 1.000 s\nat the time    kill of n2":  wrong,
		"cause          not found; 9 replays did not rule out a kill of n2": absent,
		"at the time    no fault":                                           absent,
	} {
		if got := bug.grade(witness + rows); got != want {
			t.Errorf("%q is %s, want %s", rows, got, want)
		}
	}
}
