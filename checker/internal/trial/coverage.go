package trial

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/counts"
	"github.com/rashomon-io/rashomon/internal/analysis/marks"
	"github.com/rashomon-io/rashomon/internal/analysis/statistics"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/fault/family"
)

// Coverage returns a row for each fault family of the run, followed by one for leader changes.
// It returns nil if the run has no Coverage event.
func Coverage(run *history.Run, s statistics.Statistics, firstLoss time.Duration) (rows []counts.Coverage) {
	if observed(run) == nil {
		return nil
	}
	rows = xslices.Map(coverFamilies(run, firstLoss), func(family *familyCoverage) counts.Coverage { return family.Coverage })
	if len(s.LeaderChanges) > 0 {
		rows = append(rows, leaderRow(s.LeaderChanges, s.IdleLeaders))
	}
	return rows
}

func leaderRow(changes []statistics.LeaderChange, idle int) counts.Coverage {
	seen := int64(idle + xslices.Count(changes, func(change statistics.LeaderChange) bool { return change.Took >= 0 }))
	row := counts.Coverage{
		Name: "leader changes", Faults: len(changes), Reach: counts.NoEffect,
		Counts: map[string]int64{"leader_changes": seen}, Detail: plural.Count(seen, "new leader") + " during faults on the leader",
	}
	if seen > 0 {
		row.Reach = counts.Reached
	}
	return row
}

// observed returns the activity of the whole run, or nil if that was not recorded.
func observed(run *history.Run) *history.Activity {
	for _, e := range slices.Backward(run.Events) {
		if e.Type == history.Coverage {
			return cmp.Or(e.Activity, &history.Activity{})
		}
	}
	return nil
}

// A familyCoverage collects the evidence of one fault family.
type familyCoverage struct {
	counts.Coverage
	run   *history.Run
	total *history.Activity // of the whole run

	firstLoss   time.Duration // see coverFamilies
	injects     []history.Event
	effects     map[history.Counter]int64 // summed over the faults
	failure     string                    // why the first fault that was not injected was not
	unsupported bool                      // the world or the target cannot inject the family
	refusal     string                    // why a node could not be given a wrong clock
	// misconfigured means that the faults miss the system because of how it is connected.
	misconfigured bool
}

// coverFamilies returns the families that the run's nemesis or events name, in the order of reports.
// firstLoss is when the first update that was certainly lost was acknowledged, or history.Never.
func coverFamilies(run *history.Run, firstLoss time.Duration) []*familyCoverage {
	total := observed(run)
	if total == nil {
		return nil
	}
	var families []*familyCoverage
	family := xslices.ByKey(&families, func(name string) *familyCoverage {
		return &familyCoverage{
			Coverage: counts.Coverage{Name: name, Counts: map[string]int64{}},
			run:      run, total: total, effects: map[history.Counter]int64{}, firstLoss: firstLoss,
		}
	})
	requested := requestedFamilies(run.Manifest)
	for _, known := range history.Families {
		if _, found := requested[known.Name]; found {
			family(known.Name)
		}
	}
	for _, e := range run.Events {
		if e.Family != "" {
			family(e.Family).add(e)
		}
	}
	rank := func(f *familyCoverage) uint { // custom families come last
		return uint(slices.IndexFunc(history.Families, func(known history.Family) bool { return known.Name == f.Name }))
	}
	slices.SortStableFunc(families, func(a, b *familyCoverage) int { return cmp.Compare(rank(a), rank(b)) })
	for _, f := range families {
		f.conclude()
	}
	return families
}

func (f *familyCoverage) add(e history.Event) {
	switch e.Type {
	case history.Inject:
		f.injects = append(f.injects, e)
		fallthrough
	case history.Heal:
		if e.Activity != nil {
			for counter, n := range e.Activity.Counts {
				f.effects[counter] += n
			}
		}
	case history.Skip, history.Trouble:
		f.failure = cmp.Or(f.failure, e.Reason)
		f.unsupported = f.unsupported || e.Type == history.Skip && e.Fault == 0 && e.Shape == ""
		if reason, refused := marks.Refusal(e.Reason); refused && e.Of().On == history.OnClocks {
			f.refusal = cmp.Or(f.refusal, reason)
		}
	}
}

func (f *familyCoverage) conclude() {
	f.Faults = len(f.injects)
	if f.refusal != "" {
		f.unreachable(f.refusal, "Run native 64-bit programs that the harness may trace, or remove clock from "+faultsSetting(f.run.Manifest)+".")
		return
	}
	if f.Faults == 0 {
		f.Reach, f.Detail = counts.NotInjected, cmp.Or(f.failure, "the trial ended before this fault was due")
		return
	}
	for counter, n := range f.effects {
		f.Counts[string(counter)] = n
	}
	switch row := marks.RowOf(f.injects[0].Of()); {
	case row.On == family.OnLinks:
		f.coverLinks(row)
	case row.On == family.OnClocks:
		f.coverClocks()
	case row.OnDisks():
		f.coverDisks(row)
	default:
		f.coverNodes(row)
	}
}

// measured sets the row from the sum of some effects. Detail is that many nouns and a suffix.
func (f *familyCoverage) measured(noun, suffix string, counters ...history.Counter) {
	var sum int64
	f.Reach, f.Detail = counts.Unobservable, noun+"s were not counted"
	for _, counter := range counters {
		if n, counted := f.effects[counter]; counted {
			sum += n
			f.Reach, f.Detail = counts.NoEffect, plural.Count(sum, noun)+" "+suffix
		}
	}
	if sum > 0 {
		f.Reach = counts.Reached
	}
}

// unused reports whether the counter was observed to stay at zero for the whole run.
func (f *familyCoverage) unused(counter history.Counter) bool {
	n, counted := f.total.Counts[counter]
	return counted && n == 0
}

// hardlyLinked reports whether the nodes exchanged less than one request and reply each, during a long load.
func (f *familyCoverage) hardlyLinked() bool {
	const longLoad = 1000 // operations
	packets, counted := f.total.Counts[history.Packets]
	if !counted || packets >= int64(2*(len(f.run.Nodes())-1)) {
		return false
	}
	operations, _, _, _ := f.run.History.Span()
	return operations >= longLoad
}

func (f *familyCoverage) unreachable(detail, advice string) {
	f.Reach, f.Detail, f.Advice = counts.Unreachable, detail, advice
}

func (f *familyCoverage) coverLinks(row *family.Row) {
	noun, verb := "packet", cmp.Or(row.Counted, "affected")
	switch {
	case row.LosesReply:
		f.Reach, f.Counts["lost_replies"] = counts.Reached, int64(f.Faults)
		f.Detail = "discarded the reply on " + plural.Count(f.Faults, "connection")
		return
	case !slices.ContainsFunc(f.injects, func(e history.Event) bool { return e.Write == nil }):
		noun, verb = "write", "lost or held back on single connections"
	case row.Cuts:
		verb = "blocked"
	}
	f.measured(noun, verb, history.Packets, history.ClientPackets)

	manifest := f.run.Manifest
	betweenNodes := slices.ContainsFunc(f.injects, func(e history.Event) bool { return !e.OnlyClients() })
	switch {
	case betweenNodes && f.total.Bypass != "":
		from, to, _ := strings.Cut(f.total.Bypass, ">")
		f.unreachable(fmt.Sprintf("%s connected to %s directly at %s, bypassing fault injection", from, to, f.total.BypassAddress), peerAdvice(manifest))
		f.misconfigured = true
	case betweenNodes && f.unused(history.Packets):
		f.unreachable("no traffic crossed the links between nodes", peerAdvice(manifest))
		f.misconfigured = true
	case betweenNodes && f.hardlyLinked():
		f.unreachable("only "+plural.Count(f.total.Counts[history.Packets], "packet")+" crossed the links between nodes",
			"Check in their logs that the nodes have formed a cluster; a request to join may have come before there was a leader.")
		f.misconfigured = true
	case !betweenNodes && f.unused(history.ClientPackets):
		f.unreachable("no traffic crossed the links between clients and nodes", clientAdvice(manifest))
	}
}

func (f *familyCoverage) coverClocks() {
	f.measured("clock read", "during clock faults", history.ClockReads)
	if f.unused(history.ClockReads) {
		f.unreachable("no node read its clock", clockAdvice(f.run.Manifest))
	}
}

func (f *familyCoverage) coverDisks(row *family.Row) {
	writes, counted := f.total.Counts[history.DiskWrites]
	if !counted {
		f.Reach, f.Detail = counts.Unobservable, "writes were not counted"
		return
	}
	syncs := f.total.Counts[history.DiskSyncs]
	f.Counts[string(history.DiskWrites)], f.Counts[string(history.DiskSyncs)] = writes, syncs
	switch effect := history.Counter(row.DiskEffect); effect {
	case history.BytesDropped:
		f.measured("byte", "dropped", effect)
	case history.BitsFlipped:
		f.measured("bit", "flipped", effect)
	case history.FailedCalls:
		f.measured("call", "failed", effect)
	case history.DelayedSyncs:
		f.measured("sync", "delayed", effect)
	}
	seen := fmt.Sprintf("%s and %s seen", plural.Count(writes, "write"), plural.Count(syncs, "sync"))
	if f.Detail != "" {
		seen += ", " + f.Detail
	}
	f.Detail = seen
	if row.Ends { // a system that syncs everything has nothing to drop, and was still tested
		f.Reach = counts.Reached
	}

	manifest := f.run.Manifest
	onlySyncs := row.DiskEffect == family.DelayedSyncs ||
		!slices.ContainsFunc(f.injects, func(e history.Event) bool { return e.Mode != string(cluster.SyncErrors) })
	switch {
	case len(f.total.Outside) > 0:
		f.unreachable(fmt.Sprintf("the %s world cannot put %s on the faulted disk", manifest.World, strings.Join(f.total.Outside, ", ")), diskAdvice(manifest))
	case (row.LosesUnsyncedData || row.Empties) && f.firstLoss <= f.injects[len(f.injects)-1].Time:
		// The nodes lost what they kept in memory, so an unused disk does not mean that the fault missed them.
	case f.total.NoData && len(f.total.OtherFiles) > 0:
		f.unreachable("the faulted disk saw no writes except to "+strings.Join(f.total.OtherFiles, ", "), diskAdvice(manifest))
	case f.total.NoData:
		f.unreachable("the faulted disk saw no writes to data files", diskAdvice(manifest))
	case writes == 0 && f.effects[history.FailedCalls] == 0:
		f.unreachable("the faulted disk saw no writes", diskAdvice(manifest))
	case onlySyncs && syncs == 0 && f.Reach != counts.Reached:
		f.unreachable("the faulted disk saw no syncs", syncAdvice)
	}
}

func (f *familyCoverage) coverNodes(row *family.Row) {
	nodes := xslices.Sum(f.injects, func(e history.Event) int64 { return int64(len(e.Nodes)) })
	f.Reach, f.Counts["nodes"] = counts.Reached, nodes
	switch {
	case f.injects[0].Activity != nil:
		f.coverMaintenance(row, nodes)
	case row.Counted != "":
		f.Detail = plural.Count(nodes, "node") + " " + row.Counted
	case row.On == family.OnMembers:
		f.Detail = plural.Count(int64(f.Faults), row.Noun)
	default:
		f.Reach, f.Detail = counts.Unobservable, "applied to "+plural.Count(nodes, "node")
	}
}
