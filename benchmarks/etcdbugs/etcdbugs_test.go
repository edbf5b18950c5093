package etcdbugs

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/build/overlay"
)

// A bug is found if a violation's name and sentence match its symptom. A release has the bugs that were fixed later
// too, so each case leaves out the operations that would expose those, or its symptom excludes them.
type bug struct {
	issue, description string
	affected, fixed    string
	symptom            string
	workload, weights  string
	nemesis, flags     string
	seeds              int
}

const (
	puts     = "put: 9, get: 1"
	deletes  = "put: 5, get: 1, del: 6, compact: 2"
	diverged = `^(revision|wrong result|stale read|lost commit)`
	// In a compaction with a batch limit of 1, etcd sleeps for 10 ms after each key.
	killWhileCompacting = `kill:all:for=10ms:every=1s:after=60ms@log:"compact tree index"`
)

var bugs = []bug{
	{
		issue: "13766", description: "A member skips an entry after a crash",
		affected: "3.5.2", fixed: "3.5.3", symptom: diverged, workload: "kv", weights: puts, seeds: 30,
		nemesis: "kill:follower:for=5ms:every=300ms", flags: "--nodes 3 --duration 8s --rate 1000 --concurrency 24 --sync-time 200us --set batch_interval=10ms",
	},
	{
		issue: "14370", description: "A single member loses an acknowledged write",
		affected: "3.5.4", fixed: "3.5.5", symptom: diverged, workload: "kv", weights: puts,
		nemesis: "powerloss:all:for=10ms:every=2s", flags: "--nodes 1 --duration 6s --rate 200 --sync-time 10ms",
	},
	{
		issue: "14685", description: "The revision is wrong after a crash during defragmentation",
		affected: "3.5.5", fixed: "3.5.6", symptom: diverged, workload: "kv", weights: puts,
		nemesis: `defrag:every=1s,kill:all:for=10ms:every=1s:after=3ms@log:"defragmenting"`, flags: "--nodes 1 --duration 6s --rate 200",
	},
	{
		issue: "15220", description: "A progress notification overtakes events",
		affected: "3.5.7", fixed: "3.5.8", symptom: `^early progress`, workload: "watch", weights: puts,
		nemesis: "none", flags: "--nodes 1 --duration 5s --rate 200 --concurrency 16",
	},
	{
		// These releases always keep 5,000 entries for a follower, so it must miss more than that.
		issue: "15271", description: "A watch repeats events after its member restores a snapshot",
		affected: "3.5.7", fixed: "3.5.8", symptom: `^duplicate event`, workload: "watch", weights: puts, seeds: 2,
		nemesis: "partition:follower:reset:for=always", flags: "--nodes 3 --warmup 2s --duration 6s --rate 4000 --sync-time 100us --concurrency 48 --set snapshot_count=200",
	},
	{
		issue: "17529", description: "A slow watch loses events",
		affected: "3.5.12", fixed: "3.5.13", symptom: `^(missed event|early progress)`, workload: "watch", weights: "put: 20, get: 1, compact: 2",
		nemesis: "none", flags: "--nodes 1 --duration 30s --rate 100 --concurrency 32 --value-size 16384 --set batch_interval=1s",
	},
	{
		issue: "17780", description: "The revision goes back after a crash during compaction",
		affected: "3.5.13", fixed: "3.5.14", symptom: diverged, workload: "kv", weights: "put: 1, get: 2, del: 6, compact: 4",
		nemesis: killWhileCompacting, flags: "--nodes 1 --duration 40s --rate 20 --concurrency 2 --set compaction_batch=1",
	},
	{
		issue: "18089", description: "Compaction drops a delete event",
		affected: "3.5.15", fixed: "3.5.16", symptom: `^missed event.*never delivered \w+ deleted`, workload: "watch", weights: deletes,
		nemesis: "none", flags: "--nodes 1 --duration 5s --rate 200 --concurrency 24",
	},
	{
		issue: "18667", description: "Members diverge on a transaction that reads a compacted revision",
		affected: "3.5.21", fixed: "3.7.4", symptom: diverged, workload: "kv", weights: "put: 3, get: 1, kv-txn: 6, compact: 1",
		nemesis: "none", flags: "--nodes 3 --duration 2s --rate 300",
	},
	{
		issue: "19179", description: "A delete event is missing after a crash during compaction",
		affected: "3.5.17", fixed: "3.5.18", symptom: `^missed event.*never delivered \w+ deleted`, workload: "watch", weights: deletes,
		nemesis: killWhileCompacting, flags: "--nodes 1 --duration 20s --rate 100 --concurrency 32 --set compaction_batch=1",
	},
	{
		issue: "20221-notifications", description: "A watch on a future revision gets old notifications",
		affected: "3.5.21", fixed: "3.5.22", symptom: `^early event.*reported progress`, workload: "watch", weights: puts,
		nemesis: "none", flags: "--nodes 1 --duration 3s --rate 100 --concurrency 16",
	},
	{
		issue: "20221-events", description: "A watch on a future revision gets old events",
		affected: "3.5.21", fixed: "3.5.22", symptom: `^early event.*but delivered`, workload: "watch", weights: puts,
		nemesis: "partition:follower:reset:for=1s:every=2s", flags: "--nodes 3 --duration 10s --rate 150 --concurrency 48 --set snapshot_count=20 --set catchup_entries=10",
	},
	{
		issue: "20418", description: "A linearizable read is stale",
		affected: "3.5.27", fixed: "3.7.4", symptom: `^stale read`, workload: "kv", weights: "put: 1, get: 1", seeds: 4,
		flags: "--nodes 3 --replay ../../docs/schedules/etcd-late-acks.jsonl --concurrency 60 --timeout 4s --duration 54s --rate 100",
	},
}

// BenchmarkBugs prints a table of how many seeds show each bug. It fails unless that is some on the affected release,
// and none on the fixed one.
func BenchmarkBugs(b *testing.B) {
	command := filepath.Join(b.TempDir(), "rashomon")
	toolchain, err := overlay.Prepare(b.Context(), ".") // so that the command need not rebuild itself for each seed
	if err != nil {
		b.Fatal(err)
	}
	if out, err := toolchain.Command(b.Context(), "build", "-o", command, "../../cmd/rashomon").CombinedOutput(); err != nil {
		b.Fatalf("%v\n%s", err, out)
	}
	rows := []string{"| Issue | Symptom | Affected release | Seeds that show it | Fixed release | Seeds that show it |", "|---|---|---|---|---|---|"}
	for _, bug := range bugs {
		b.Run(bug.issue, func(b *testing.B) {
			seeds := cmp.Or(bug.seeds, 8)
			affected, fixed := bug.count(b, command, bug.affected, seeds), bug.count(b, command, bug.fixed, seeds)
			b.ReportMetric(float64(seeds), "seeds")
			b.ReportMetric(float64(affected), "affected")
			b.ReportMetric(float64(fixed), "fixed")
			rows = append(rows, fmt.Sprintf("| %s | %s | %s | %d of %d | %s | %d |", bug.issue, bug.description, bug.affected, affected, seeds, bug.fixed, fixed))
			if affected == 0 || fixed > 0 {
				b.Errorf("found in %d of %d seeds on %s, and in %d on %s", affected, seeds, bug.affected, fixed, bug.fixed)
			}
		})
	}
	fmt.Println(strings.Join(rows, "\n"))
}

func (bug bug) count(b *testing.B, command, version string, seeds int) (found int) {
	workload, symptom := filepath.Join(b.TempDir(), "workload.yaml"), regexp.MustCompile(bug.symptom)
	if err := os.WriteFile(workload, fmt.Appendf(nil, "workload: %s\nweights: {%s}\n", bug.workload, bug.weights), 0o666); err != nil {
		b.Fatal(err)
	}
	for seed := 1; seed <= seeds; seed++ {
		dir := b.TempDir()
		args := append(strings.Fields("--world sim --warmup 500ms --recovery 1s "+bug.flags), "--workload", workload, "--seed", fmt.Sprint(seed), "--dir", dir)
		if bug.nemesis != "" {
			args = append(args, "--nemesis", bug.nemesis)
		}
		out, _ := exec.CommandContext(b.Context(), command, append([]string{"run", "etcd:version=" + version}, args...)...).CombinedOutput() // the result has the verdict
		var result checker.Result
		if text, err := os.ReadFile(filepath.Join(dir, history.ResultFile)); err != nil || json.Unmarshal(text, &result) != nil {
			b.Fatalf("%s, seed %d has no result:\n%s", version, seed, out)
		}
		switch {
		case slices.ContainsFunc(result.Violations, func(v anomaly.Violation) bool { return symptom.MatchString(string(v.Anomaly) + ": " + v.Sentence) }):
			found++
		case version == bug.fixed && result.Verdict == checker.Unknown:
			b.Errorf("%s, seed %d does not show that the bug is gone: %s", version, seed, result.Why())
		}
		if err := os.RemoveAll(dir); err != nil {
			b.Error(err)
		}
	}
	return found
}
