package hunting

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"sync"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/cue"
	"github.com/rashomon-io/rashomon/internal/base/frequency"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/fault/episode"
	"github.com/rashomon-io/rashomon/internal/fault/faulttext"
	"github.com/rashomon-io/rashomon/internal/results/findings"
	"github.com/rashomon-io/rashomon/internal/runfiles"
	"github.com/rashomon-io/rashomon/internal/trial/logwatch"
)

// An episodeTally counts the combinations of choices that have taken effect in a hunt's episodes.
type episodeTally struct {
	// possible has the episodes that the hunt may play, and ruledOut says why it has no others.
	possible []episode.Episode
	ruledOut []string

	played int
	pairs  map[episode.Pair]int
	// failures counts, for each choice, why episodes with it have not taken effect.
	failures     map[episode.Choice]map[string]int
	read, unread map[string]int // how often each victim has been made the leader and read, and how often that has failed
	sawSnapshot  bool
}

func newEpisodeTally() *episodeTally {
	return &episodeTally{
		pairs:    map[episode.Pair]int{},
		failures: map[episode.Choice]map[string]int{},
		read:     map[string]int{},
		unread:   map[string]int{},
	}
}

// add counts the episodes of a run directory.
func (t *episodeTally) add(dir string) {
	events, _ := runfiles.EventsIn(filepath.Join(dir, history.NemesisFile)) // What cannot be read only lowers the counts.
	for _, e := range events {
		switch cue.Of(e) {
		case cue.End:
			t.addEpisode(e)
		case cue.Read:
			countEach(t.read, e.Nodes)
		case cue.Unread:
			countEach(t.unread, e.Nodes)
		}
	}
	t.sawSnapshot = t.sawSnapshot || logsSnapshot(filepath.Join(dir, history.LogsDir))
}

func countEach(counts map[string]int, nodes []string) {
	for _, node := range nodes {
		counts[node]++
	}
}

func (t *episodeTally) addEpisode(end history.Event) {
	e, err := faulttext.ParseEpisode(end.Detail)
	if err != nil {
		return
	}
	if end.Reason == "" {
		t.played++
		for _, pair := range e.Pairs() {
			t.pairs[pair]++
		}
		return
	}
	for _, choice := range e.Choices() {
		if t.failures[choice] == nil {
			t.failures[choice] = map[string]int{}
		}
		countReason(t.failures[choice], end.Reason)
	}
}

// snapshotLine matches a line that reports work on a snapshot, but not one that only says that there is none.
var snapshotLine = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`(?i)\b(install|restor|send|sent|receiv|tak|took|creat|sav|start|appl|wr[io]t)\w* ` +
		`(a |the |new |remote |from )*snapshot|` +
		`snapshot (is |was )?(complete|installed|saved|created|taken|restored|applied|sent|received|written)`)
})

func logsSnapshot(logs string) (found bool) {
	nodes, _ := os.ReadDir(logs)
	for _, node := range nodes {
		_ = logwatch.Dir(logs).Scan(node.Name(), func(line []byte) { found = found || snapshotLine().Match(line) })
	}
	return found
}

// possiblePairs returns the pairs that some possible episode has.
func (t *episodeTally) possiblePairs() map[episode.Pair]bool {
	pairs := map[episode.Pair]bool{}
	for _, e := range t.possible {
		for _, pair := range e.Pairs() {
			pairs[pair] = true
		}
	}
	return pairs
}

// choices returns the choices of a dimension that some possible episode has.
func (t *episodeTally) choices(d episode.Dimension) []episode.Choice {
	return xslices.Distinct(xslices.Map(t.possible, func(e episode.Episode) episode.Choice { return e.Choices()[d] }))
}

// headline says how much the episodes have covered. It is empty if the hunt, which may be nil, has none.
func (t *episodeTally) headline() string {
	if t == nil || len(t.possible) == 0 {
		return ""
	}
	possible := t.possiblePairs()
	covered := xslices.Count(slices.Collect(maps.Keys(t.pairs)), func(pair episode.Pair) bool { return possible[pair] })
	text := fmt.Sprintf("%s took effect, with %d of %d possible pairs of choices", plural.Digits(t.played), covered, len(possible))
	if read, unread := frequency.Total(t.read), frequency.Total(t.unread); read+unread > 0 {
		text += fmt.Sprintf("; %d of %s to make an affected node the leader and read its data succeeded", read, plural.Count(read+unread, "attempt"))
	}
	return text
}

// gaps says what no episode could test, and why.
func (t *episodeTally) gaps() []string {
	if t == nil || len(t.possible) == 0 {
		return nil
	}
	gaps := slices.Clone(t.ruledOut)
	for d := range episode.Dimensions {
		for _, choice := range t.choices(d) {
			if reasons := t.failures[choice]; len(reasons) > 0 && !t.tookEffect(choice) {
				gaps = append(gaps, fmt.Sprintf("episodes with the %s %q, because %s", d, choice.Name, frequency.Ranked(reasons)[0]))
			}
		}
	}
	neverRead := xslices.Filter(slices.Sorted(maps.Keys(t.unread)), func(node string) bool { return t.read[node] == 0 })
	if len(neverRead) > 0 {
		pronoun := "it"
		if len(neverRead) > 1 {
			pronoun = "any of them"
		}
		gaps = append(gaps, "the data of "+plural.And(neverRead)+" after faults, because no episode could make "+pronoun+" the leader")
	}
	if len(t.read) > 0 && !t.sawSnapshot {
		gaps = append(gaps, "perhaps snapshots, because no log mentions one; if they have a threshold, "+
			"make it a setting with a low second value, as in settings: {snapshot_every: [8192, 10]}")
	}
	return gaps
}

func (t *episodeTally) tookEffect(choice episode.Choice) bool {
	for pair := range t.pairs {
		if slices.Contains(pair[:], choice) {
			return true
		}
	}
	return false
}

// grids returns a table for each dimension but the last. It counts the episodes that have paired its choices with those of
// the later dimensions. A dash marks a pair that no episode can have.
func (t *episodeTally) grids() (grids []findings.Grid) {
	if t == nil || len(t.possible) == 0 {
		return nil
	}
	possible := t.possiblePairs()
	for across := range episode.Dimensions - 1 {
		columns := t.choices(across)
		grid := findings.Grid{Title: across.String(), Header: []string{""}}
		for _, column := range columns {
			grid.Header = append(grid.Header, column.Name)
		}
		for down := across + 1; down < episode.Dimensions; down++ {
			for _, choice := range t.choices(down) {
				row := []string{down.String() + ": " + choice.Name}
				for _, column := range columns {
					cell := "–"
					if pair := (episode.Pair{column, choice}); possible[pair] {
						cell = strconv.Itoa(t.pairs[pair])
					}
					row = append(row, cell)
				}
				grid.Rows = append(grid.Rows, row)
			}
		}
		grids = append(grids, grid)
	}
	return grids
}
