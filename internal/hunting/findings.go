package hunting

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/identity"
	"github.com/rashomon-io/rashomon/internal/runfiles"
	"github.com/rashomon-io/rashomon/internal/search/trialloop"
	"github.com/rashomon-io/rashomon/internal/trial/cause"
)

// A group collects the seeds whose foremost violation has the same key.
type group struct {
	Finding
	titles    map[string]bool // of all violations in those seeds
	shown     []string        // what contradicts the claim in the saved run
	announced string          // the directory of a run whose path has been printed, and which must therefore stay
}

// addViolations adds a run to the group of its foremost violation. It replaces the group's saved run
// if the violation appeared sooner.
func (t *tally) addViolations(run trialloop.Run, violations []anomaly.Violation, unexpected []string, expected bool) (news string, err error) {
	foremost, seed := violations[0], run.Trial.Seed
	if i := slices.IndexFunc(violations, func(v anomaly.Violation) bool { return v.Anomaly == anomaly.LostCommit }); expected && i >= 0 {
		foremost = violations[i] // a loss usually begins as a stale read, and matters more
	}
	if i := slices.IndexFunc(violations, isKnown); expected && i >= 0 {
		foremost = violations[i]
	}
	fault, err := lastFault(run.Dir, foremost.At())
	if err != nil {
		return "", err
	}
	i := slices.IndexFunc(t.groups, func(g *group) bool { return keyOf(g.Violation) == keyOf(foremost) && g.Expected == expected })
	if i < 0 {
		i, news = len(t.groups), fmt.Sprintf("seed %d: %s", seed, foremost.Title())
		if isKnown(foremost) {
			news += " (known)"
		} else if expected {
			news += " (allowed)"
		}
		t.groups = append(t.groups, &group{titles: map[string]bool{}, Finding: Finding{
			Example: Example{Violation: foremost}, Expected: expected, FirstSeed: seed, FoundAfter: time.Since(t.began), LastFaults: map[string]int{},
		}})
	}
	g := t.groups[i]
	g.Seeds++
	g.LastFaults[fault]++
	g.FirstSeed = min(g.FirstSeed, seed)
	for _, violation := range violations {
		g.titles[violation.Title()] = true
	}
	checked := run.Result.Verdict != "" && run.Finished()
	if g.Dir != "" && (g.Checked && !checked || g.Checked == checked && foremost.At() >= g.Violation.At()) {
		return news, nil
	}
	dir, err := t.save(run, t.options.Report)
	if err == nil && g.Dir != "" && g.Dir != g.announced && !slices.Contains(t.saved, g.Dir) {
		err = os.RemoveAll(g.Dir)
	}
	g.Example = Example{Violation: foremost, Trial: run.Trial, Dir: dir, Command: run.Manifest.Command, Checked: checked}
	g.shown = unexpected
	if t.announce != nil && news != "" && !expected && err == nil {
		g.announced = dir
		t.announce(g.Example)
	}
	return news, err
}

// addUnexpected counts what contradicts the claim in a seed.
func (t *tally) addUnexpected(seed uint64, names []string) {
	for _, name := range names {
		if !slices.Contains(t.Unexpected, name) {
			t.Unexpected = append(t.Unexpected, name)
			t.sightings = append(t.sightings, sighting{name, seed})
		}
	}
}

// A sighting is the first seed that showed a kind of violation.
type sighting struct {
	name string
	seed uint64
}

// describeUnsaved returns the kinds of violations that the verdict names, but that no saved run shows.
func (t *tally) describeUnsaved() (unsaved []string) {
	for _, s := range t.sightings {
		shows := func(g *group) bool { return slices.Contains(g.shown, s.name) }
		if !t.savesAll && !slices.ContainsFunc(t.groups, shows) {
			unsaved = append(unsaved, fmt.Sprintf("%s (seed %d)", s.name, s.seed))
		}
	}
	return unsaved
}

func isKnown(v anomaly.Violation) bool { return v.Known != "" }

// keyOf returns a text that is the same for the violations of one group.
func keyOf(v anomaly.Violation) string {
	return cmp.Or(v.Known, identity.Signature(v.Identity), v.Title())
}

// identify sets the finding's ID from what its runs have recorded.
func (f *Finding) identify() {
	if f.Expected && !isKnown(f.Violation) || f.Violation.Anomaly == trialloop.TestFailed {
		return
	}
	if f.shrunk != nil {
		f.ID = cause.Identity(f.shrunk.Run, f.shrunk.Violation)
		return
	}
	run := &history.Run{Dir: f.Dir}
	run.Manifest, _ = history.ReadManifest(f.Dir) // The hunt has read both files before.
	run.Events, _ = runfiles.EventsIn(filepath.Join(f.Dir, history.NemesisFile))
	f.ID = cause.Identity(run, f.Violation)
}

// lastFault returns the family of the last fault that began before the given time, or "none". Zero
// means the end of the run.
func lastFault(dir string, before time.Duration) (string, error) {
	family := "none"
	events, err := runfiles.EventsIn(filepath.Join(dir, history.NemesisFile))
	if errors.Is(err, fs.ErrNotExist) { // a node panicked before the workload began
		return family, nil
	}
	for _, event := range events {
		if event.Type == history.Inject && (event.Time <= before || before == 0) {
			family = event.Family
		}
	}
	return family, err
}

// related reports whether a run of one group also showed the other group's anomaly. A group with a signature, or of a
// known finding, stands alone.
func (g *group) related(other *group) bool {
	byTitle := keyOf(g.Violation) == g.Title() && keyOf(other.Violation) == other.Title()
	return byTitle && g.Expected == other.Expected && (g.titles[other.Title()] || other.titles[g.Title()])
}

// mergeGroups makes one finding of each set of groups that are related, directly or through others.
// One bug often causes several anomalies, and which of them comes first is chance.
func mergeGroups(groups []*group) []Finding {
	rest := slices.Clone(groups)
	slices.SortStableFunc(rest, func(a, b *group) int { return cmp.Compare(b.Seeds, a.Seeds) })
	var findings []Finding
	for len(rest) > 0 {
		members := []*group{rest[0]}
		finding := rest[0].Finding
		finding.LastFaults, rest = maps.Clone(finding.LastFaults), rest[1:]
		for {
			i := slices.IndexFunc(rest, func(g *group) bool { return slices.ContainsFunc(members, g.related) })
			if i < 0 {
				break
			}
			members = append(members, rest[i])
			finding.absorb(rest[i].Finding)
			rest = slices.Delete(rest, i, i+1)
		}
		finding.identify()
		findings = append(findings, finding)
	}
	slices.SortStableFunc(findings, func(a, b Finding) int {
		switch {
		case a.Expected == b.Expected:
			return cmp.Compare(b.Seeds, a.Seeds)
		case a.Expected:
			return 1
		}
		return -1
	})
	return findings
}

func (f *Finding) absorb(other Finding) {
	f.Others = append(f.Others, other.Example)
	f.Seeds += other.Seeds
	f.FirstSeed, f.FoundAfter = min(f.FirstSeed, other.FirstSeed), min(f.FoundAfter, other.FoundAfter)
	for family, seeds := range other.LastFaults {
		f.LastFaults[family] += seeds
	}
}
