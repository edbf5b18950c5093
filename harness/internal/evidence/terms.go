package evidence

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
	"unicode"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/leadership"
	"github.com/rashomon-io/rashomon/internal/analysis/marks"
	"github.com/rashomon-io/rashomon/internal/analysis/topology"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/node/logs"
	"github.com/rashomon-io/rashomon/internal/trial/logwatch"
)

const (
	// maxSharedTerms limits the events of a trial. A pattern that followers match too would give one for each term.
	maxSharedTerms = 20
	// maxWinners limits the lines that an event counts.
	maxWinners = 100
	// maxShardName is the number of bytes of a shard's name that an event quotes.
	maxShardName = 100
)

// An election is what a line that matches the target's Elected says.
type election struct {
	shard string
	term  uint64
	// wording is the line without the words that have digits, such as times and the names of nodes.
	// It tells the groups of a node apart if the pattern does not, as in "raft-meta" and "raft-data".
	wording string
}

func (e election) String() string {
	if e.shard == "" {
		return fmt.Sprint("term ", e.term)
	}
	return fmt.Sprintf("term %d of shard %s", e.term, logwatch.Clip(e.shard, maxShardName))
}

// parseElection returns false unless the line matches and has a term.
func parseElection(elected *regexp.Regexp, line []byte) (e election, ok bool) {
	found := elected.FindSubmatch(line)
	if found == nil {
		return e, false
	}
	if shard := elected.SubexpIndex("shard"); shard > 0 {
		e.shard = string(found[shard])
		found = slices.Delete(found, shard, shard+1)
	}
	if len(found) < 2 {
		return e, false
	}
	term, err := strconv.ParseUint(string(found[1]), 0, 64)
	e.term = term
	e.wording = wordingOf(line)
	return e, err == nil && term > 0
}

func wordingOf(line []byte) string {
	return strings.Join(slices.DeleteFunc(wordsOf(string(line)), hasDigit), " ")
}

func wordsOf(text string) []string {
	return strings.FieldsFunc(text, func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) })
}

func hasDigit(word string) bool { return strings.ContainsFunc(word, unicode.IsDigit) }

// incidental matches what differs between the lines of any two nodes: dates, times, durations and IP addresses.
var incidental = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`\d+(\.\d+){3}(:\d+)?|\d+[-/]\d+[-/]\d+T?|\d+:\d\d(:\d\d)?([.,]\d+)?(Z|[+-]\d\d:?\d\d)?|` +
		`\d+(\.\d+)?[nµum]?s\b|\d+\.\d+`)
})

// detailOf returns the words of a node's line that have digits, apart from the term, its own name and what is incidental.
func (e election) detailOf(line []byte, node cluster.Node) string {
	words := xslices.Filter(wordsOf(incidental().ReplaceAllString(string(line), " ")), func(word string) bool {
		number, _ := strconv.ParseUint(word, 0, 64) // Any other word is 0, which is no term.
		return hasDigit(word) && word != node && number != e.term
	})
	return strings.Join(words, " ")
}

// FindSharedTerms records the terms for which several nodes of one group have logged their election.
// The pattern may be nil. The samples are those of the probe, which may divide the nodes further than their roles do.
func (c *Collector) FindSharedTerms(elected *regexp.Regexp, roles topology.Topology, samples []history.Sample) {
	if elected == nil || elected.NumSubexp() == 0 || c.Shared {
		return
	}
	var events []history.Event
	for _, group := range roles.Groups(roles.Tested(c.Members.All())) {
		for _, nodes := range byProbedGroup(group.Nodes, samples) {
			events = append(events, sharedTerms(c.logs(), elected, nodes)...)
		}
	}
	for _, event := range events[:min(len(events), maxSharedTerms)] {
		event.Time = c.Recorder.Now()
		c.Recorder.Event(event)
	}
}

// byProbedGroup divides the nodes by the group that their probe names, if any does.
// It then leaves out a node that has named none or several, because its lines may belong to any.
func byProbedGroup(nodes []cluster.Node, samples []history.Sample) (groups [][]cluster.Node) {
	named := map[cluster.Node][]string{}
	for _, s := range samples {
		if s.Group != "" && slices.Contains(nodes, s.Node) && !slices.Contains(named[s.Node], s.Group) {
			named[s.Node] = append(named[s.Node], s.Group)
		}
	}
	if len(named) == 0 {
		return [][]cluster.Node{nodes}
	}
	var names []string // of groups
	for _, node := range nodes {
		if len(named[node]) != 1 {
			continue
		}
		name := named[node][0]
		if !slices.Contains(names, name) {
			names = append(names, name)
			groups = append(groups, nil)
		}
		i := slices.Index(names, name)
		groups[i] = append(groups[i], node)
	}
	return groups
}

// sharedTerms returns an event, without a time, for each election that several of the nodes have logged.
// It names a node once for each line.
func sharedTerms(dir logwatch.Dir, elected *regexp.Regexp, nodes []cluster.Node) (events []history.Event) {
	winners := map[election][]cluster.Node{}
	details := map[election][]string{}
	afterRestart := map[election]bool{}
	var order []election
	for _, node := range nodes {
		starts := startTracker{node: node}
		_ = dir.Scan(node, func(line []byte) { // SearchLogs reports a log that cannot be read.
			starts.note(line)
			e, ok := parseElection(elected, line)
			if !ok || len(winners[e]) == maxWinners {
				return
			}
			if winners[e] == nil {
				order = append(order, e)
			}
			winners[e] = append(winners[e], node)
			details[e] = append(details[e], e.detailOf(line, node))
			afterRestart[e] = afterRestart[e] || starts.restarted
		})
	}
	matchesOthers := matchesOthers(order, winners)
	for _, e := range order {
		if len(xslices.Distinct(winners[e])) < 2 {
			continue
		}
		event := history.Event{Type: leadership.SharedTermEvent, Nodes: winners[e], Detail: e.String()}
		if len(xslices.Distinct(details[e])) > 1 {
			event.Reason = "their lines differ in a number, which may be that of a shard"
		} else if matchesOthers {
			event.Reason = leadership.MatchesOthers
		}
		if afterRestart[e] {
			event.Mode = marks.Restarted
		}
		events = append(events, event)
	}
	return events
}

// matchesOthers reports whether the pattern seems to match more than the elections of one group: some term has more than two
// lines, and even the first, which precedes the faults, has several.
func matchesOthers(all []election, winners map[election][]cluster.Node) bool {
	if !slices.ContainsFunc(all, func(e election) bool { return len(winners[e]) > 2 }) {
		return false
	}
	first := slices.MinFunc(all, func(a, b election) int { return cmp.Compare(a.term, b.term) })
	return len(winners[first]) > 1
}

// A startTracker knows whether the lines of a node's log are those of its first process.
type startTracker struct {
	node      cluster.Node
	first     time.Time
	restarted bool
}

func (t *startTracker) note(line []byte) {
	_, mark := logs.CutMark(string(line), t.node)
	if started, isStart := logs.StartedAt(mark, t.node); isStart {
		t.first = cmp.Or(t.first, started)
		t.restarted = !started.Equal(t.first)
	}
}
