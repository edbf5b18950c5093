package command

import (
	"cmp"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/process"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/oneline"
	"github.com/rashomon-io/rashomon/internal/base/timespan"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/describe/programs"
	"github.com/rashomon-io/rashomon/internal/examine"
	"github.com/rashomon-io/rashomon/internal/node/runenv"
	"github.com/rashomon-io/rashomon/internal/worker"
	"github.com/rashomon-io/rashomon/internal/worlds"
	"github.com/rashomon-io/rashomon/reports"
)

func (c Command) checkTargetCommand() *cobra.Command {
	flags := trialFlags{of: c}
	command := &cobra.Command{
		Use:   "check-target FILE|TARGET[:OPTIONS]",
		Short: "Check that a target starts and that each operation works",
		Long: `A smoke test for a new target. It starts a cluster and runs each operation of each
workload on every node, checks the answers, and lists the optional operations that the
client lacks. Then it kills and restarts one node and reads back what was written.

Exit codes: 0 if everything works, 1 if something does not, 254 for an invalid command
line or target file, 255 if the cluster does not start.`,
		Example: c.example(`  NAME check-target ./mystore.yaml
  NAME check-target ./mystore.yaml --world docker --nodes 5
  NAME check-target TARGET`),
		Args:              operands(1, 1, c.oneTarget()),
		ValidArgsFunction: c.completeOneTarget,
		RunE:              func(command *cobra.Command, args []string) error { return flags.checkTarget(command, args[0]) },
	}
	command.Flags().StringVar(&flags.given.World, "world", process.World().Name(), "`name` of the environment that runs the nodes: process, netns, docker or sim")
	command.Flags().IntVar(&flags.given.Nodes, "nodes", 3, "number of nodes")
	group(command.Flags(), clusterFlags, "world", "nodes")
	command.Flags().Var(timespan.NewFlag(&flags.given.Timeout, time.Second), "timeout", "timeout of each client operation")
	group(command.Flags(), waitFlags, "timeout")
	flags.registerTimeouts(command.Flags(), "start-timeout", "ready-timeout", "leader-timeout", "recovery-timeout")
	printsVerdict(command, "the findings")
	return command
}

func (f *trialFlags) checkTarget(command *cobra.Command, name string) error {
	if err := cmp.Or(positive(command, "timeout"), validateTimeouts(command), f.soundNodes()); err != nil {
		return err
	}
	target, err := f.of.target(name)
	if err != nil {
		return err
	}
	if !command.Flags().Changed("nodes") {
		f.given.Nodes = cmp.Or(len(target.Services.Names), target.Defaults.Nodes, f.given.Nodes)
	}
	if !command.Flags().Changed("timeout") {
		f.given.Timeout = max(f.given.Timeout, target.Defaults.Timeout)
	}
	described := f.given
	described.Target = name
	if !command.Flags().Changed("world") {
		described.World = ""
	}
	trial, err := worker.TrialToExamine(command.Context(), f.of.catalog(), described, target)
	if err != nil {
		return err
	}
	if _, standing := trial.World.(worlds.Standing); standing {
		return fmt.Errorf("--world %s: check-target kills a node, so it cannot use an existing cluster; use --world process or docker", f.given.World)
	}
	foreground, err := f.of.foreground(command, trial)
	if err != nil {
		return err
	}
	dir, err := os.MkdirTemp("", "rashomon-check-")
	if err != nil {
		return failureError{err}
	}
	keep := false // for who looks for the reason
	defer func() {
		if !keep {
			os.RemoveAll(dir)
		}
	}()
	trial.Dir, trial.Progress = dir, command.ErrOrStderr()
	found, err := foreground.Examine(command.Context(), f.of.catalog(), described, trial)
	if err != nil {
		keep = strings.Contains(err.Error(), dir)
		return trialError(err)
	}
	out := command.OutOrStdout()
	p := page{Examination: found, out: out, leaderOnly: target.LeaderOnly, ofFile: target.File != ""}
	for i := range p.Looks {
		p.lacks = append(p.lacks, takeLacks(&p.Looks[i])...)
	}
	fmt.Fprintf(out, "%s, world %s: %s ready after %.1f s\n\n", target, found.World, reports.Counted(f.given.Nodes, "node"), found.Startup.Seconds())
	p.table()
	document := &checkTargetDocument{
		Target: name, World: found.World, Nodes: f.given.Nodes, Startup: found.Startup, Leader: found.Leader, Restart: found.Return,
		Working: orEmpty(p.working()), Unsupported: orEmpty(p.unsupported()), Lacks: orEmpty(p.lacks), Problems: orEmpty(p.problems()),
	}
	result := outputOf(command)
	result.document, result.reason = document, "every supported operation works, and a killed node recovers"
	if keep = !p.conclude(); keep {
		document.Logs = filepath.Join(dir, history.LogsDir)
		result.reason = fmt.Sprintf("found %s with %s", reports.Counted(len(document.Problems), "problem"), target)
		oneline.Fprintf(out, "\nnode logs      %s\n", document.Logs)
		requests := filepath.Join(document.Logs, runenv.RequestsLog)
		if _, err := os.Stat(requests); err == nil {
			oneline.Fprintf(out, "requests       %s has each request and its reply\n", requests)
		}
		return ErrNotAsClaimed
	}
	try := []string{f.of.Name, "run", name, "--nodes", strconv.Itoa(f.given.Nodes), "--workload", p.working()[0]}
	if programs.Groups(target) > 1 { // Only a hunt loses the replies between roles by default.
		try = []string{f.of.Name, "hunt", name, "--for", "20m"}
	}
	if command.Flags().Changed("world") {
		try = append(try, "--world", f.given.World)
	}
	oneline.Fprintf(out, "\nnext step      %s\n", shell(try))
	return nil
}

// A page tells what an Examination has found.
type page struct {
	examine.Examination
	out   io.Writer
	lacks []string // optional operations of the supported workloads

	leaderOnly bool // the target declares that only the leader serves
	ofFile     bool // the target is a file, whose client gets a key with every request
}

// table tells how each operation ended, through each node.
func (p page) table() {
	var rows [][]string
	for _, look := range p.Looks {
		for i, part := range [][]history.Operation{look.Operations[:look.Restart], look.Operations[look.Restart:]} {
			for _, kind := range kinds(part) {
				name := string(kind)
				if i == 1 {
					name += " (after restart)"
				}
				row := []string{look.Workload, name}
				for _, node := range p.Serving {
					row = append(row, ending(part, kind, node, !p.leaderOnly))
				}
				rows = append(rows, row)
			}
		}
	}
	reports.WriteTable(p.out, slices.Concat([]string{"workload", "operation"}, p.Serving), rows)
}

// kinds are those of the operations, in their order.
func kinds(operations []history.Operation) (kinds []history.Kind) {
	return xslices.Distinct(xslices.Map(operations, func(o history.Operation) history.Kind { return o.Kind }))
}

// ending is how the worst operation of the kind ended at the node, or how long the slowest took. If routed is
// set, it names the node that accepted an update in this one's place.
func ending(operations []history.Operation, kind history.Kind, node cluster.Node, routed bool) string {
	var slowest time.Duration
	for _, o := range operations {
		switch {
		case o.Kind != kind || o.Node != node:
		case o.Outcome == history.OK && routed && o.ServedBy != "":
			return "via " + o.ServedBy
		case o.Outcome == history.OK:
			slowest = max(slowest, o.Complete-o.Invoke)
		default:
			return outcome(o)
		}
	}
	return fmt.Sprintf("%.1f ms", float64(slowest)/float64(time.Millisecond))
}

// outcome is the word that clients in other languages have for it.
func outcome(o history.Operation) string {
	switch {
	case o.Outcome == history.Info:
		return "unknown"
	case o.Answered():
		return "no"
	}
	return o.Outcome.String()
}

// conclude tells what works and what does not, and returns whether all does.
func (p page) conclude() bool {
	problems := p.problems()
	if works := p.working(); len(works) > 0 {
		fmt.Fprintf(p.out, "working        %s\n", strings.Join(works, ", "))
	}
	if unsupported := p.unsupported(); len(unsupported) > 0 {
		fmt.Fprintf(p.out, "unsupported    %s\n", strings.Join(unsupported, ", "))
	}
	for _, lack := range p.lacks {
		fmt.Fprintf(p.out, "lacks          %s\n", reports.Clean(lack, 300))
	}
	if p.Leader != "" {
		oneline.Fprintf(p.out, "leader         %s\n", p.Leader)
	}
	if replicas := p.replicas(); len(replicas) > 0 {
		oneline.Fprintf(p.out, "replicas       %s only serve reads, so a trial sends their updates to %s\n", strings.Join(replicas, ", "), p.onlyServer())
	}
	if len(p.Restarted) > 0 {
		fmt.Fprintf(p.out, "other roles    %s came back after a restart\n", strings.Join(p.Restarted, ", "))
	}
	if p.Return > 0 {
		fmt.Fprintf(p.out, "restart        %s responded %.1f s after being killed and restarted\n", p.Killed, p.Return.Seconds())
	}
	for _, problem := range problems {
		fmt.Fprintf(p.out, "problem        %s\n", reports.Clean(problem, 600))
	}
	return len(problems) == 0
}

// working names the workloads of which everything works.
func (p page) working() (names []string) {
	return xslices.FilterMap(p.Looks, func(look examine.Look) (string, bool) {
		return look.Workload, look.Lack == nil && len(failures(look)) == 0
	})
}

// unsupported names the workloads that the target's clients cannot run.
func (p page) unsupported() (names []string) {
	return xslices.FilterMap(p.Looks, func(look examine.Look) (string, bool) { return look.Workload, look.Lack != nil })
}

func (p page) problems() (all []string) {
	all = xslices.FlatMap(xslices.Filter(p.Looks, func(look examine.Look) bool { return look.Lack == nil }), p.explainedFailures)
	switch node := p.onlyServer(); {
	case node == "" || len(all) == 0 || len(p.replicas()) > 0:
	case p.leaderOnly:
		all = append(all, fmt.Sprintf(`only %s acknowledged updates; an update moves on to the leader only after a definite failure, `+
			`so a follower's refusal must answer fail, as in answer: '{{if contains "not the leader" .Reply}}fail{{end}}' (in Go, return harness.Definite)`, node))
	default:
		all = append(all, fmt.Sprintf(`only %s acknowledged updates; if only the leader serves clients, add "leader-only: true" to the target file, or set Target.LeaderOnly`, node))
	}
	if p.LeaderErr != nil {
		all = append(all, fmt.Sprintf("cannot determine the leader: %v", p.LeaderErr))
	}
	if p.Return == 0 {
		all = append(all, fmt.Sprintf("%s did not respond after being killed and restarted", p.Killed))
	}
	for _, crash := range p.Crashes {
		all = append(all, fmt.Sprintf("%s crashed: %s", strings.Join(crash.Nodes, " "), strings.Join(strings.Fields(crash.Detail+" "+crash.Reason), " ")))
	}
	if p.Linked != nil {
		all = append(all, fmt.Sprintf("network faults would not affect the nodes: %v", p.Linked))
	}
	return all
}

// explainedFailures adds a likely cause to the failures of a workload whose requests have no key, unless they have reached an object.
func (p page) explainedFailures(look examine.Look) []string {
	const advice = "; the key of these requests is empty, because the %s workload has only one object, so give that a name: " +
		"write %[1]s{{.Key}} in place of {{.Key}}, or add such a prefix in a client program"
	all := failures(look)
	hasKeys := slices.ContainsFunc(look.Operations, func(o history.Operation) bool {
		return o.Key != "" || !o.Input.IsInts() // A structured input has its own keys.
	})
	isRefused := slices.ContainsFunc(look.Operations, func(o history.Operation) bool { return o.Outcome != history.OK })
	hasData := slices.ContainsFunc(look.Operations, func(o history.Operation) bool { return o.Output.Len() > 0 })
	mayLackKey := !hasKeys && (isRefused || !hasData)
	if p.ofFile && len(all) > 0 && mayLackKey {
		all[0] = strings.TrimSuffix(reports.Clean(all[0], 350), ".") + fmt.Sprintf(advice, look.Workload)
	}
	return all
}

// replicas returns the nodes whose updates another one accepted in their place.
func (p page) replicas() []cluster.Node {
	operations := xslices.FlatMap(p.Looks, func(look examine.Look) []history.Operation { return look.Operations })
	return xslices.Distinct(xslices.FilterMap(operations, func(o history.Operation) (cluster.Node, bool) {
		return o.Node, o.ServedBy != "" && !p.leaderOnly
	}))
}

// onlyServer returns the node that acknowledged all updates, if there are other nodes.
func (p page) onlyServer() (server cluster.Node) {
	for _, look := range p.Looks {
		for _, o := range look.Operations[:look.Restart] {
			if o.Outcome != history.OK || !history.Kinds(nil).Of(o.Kind).Updates {
				continue
			}
			node := o.Server()
			if p.leaderOnly {
				node = o.Node
			}
			if len(p.Serving) == 1 || server != "" && server != node {
				return ""
			}
			server = node
		}
	}
	return server
}

// failures tells of each kind of operation that some nodes did not carry out, and of what they
// did not do as claimed.
func failures(look examine.Look) (all []string) {
	if !look.Works() {
		o := look.Operations[0]
		return []string{fmt.Sprintf("%s: no operation succeeded; %s on %s: %s (if the client does not support this workload, list the supported ones in the target file)", look.Workload, o.Kind, o.Node, cmp.Or(o.Error, outcome(o)))}
	}
	for _, kind := range kinds(look.Operations) {
		var nodes []string
		var first history.Operation
		works := false
		for _, o := range look.Operations {
			switch {
			case o.Kind != kind:
			case o.Outcome == history.OK:
				works = true
			case !slices.Contains(nodes, o.Node):
				nodes = append(nodes, o.Node)
				if len(nodes) == 1 {
					first = o
				}
			}
		}
		if len(nodes) == 0 {
			continue
		}
		problem := fmt.Sprintf("%s: %s failed on %s: %s", look.Workload, kind, strings.Join(nodes, ", "), cmp.Or(first.Error, "the system rejected the operation"))
		if !works && kind == history.CompareAndSet {
			problem += ` (if the system has no compare-and-set, add "lacks: [cas]" to the target file)`
		}
		all = append(all, problem)
	}
	if look.Result.AsClaimed == checker.NotAsClaimed && len(look.Result.Violations) > 0 {
		first := look.Result.Violations[0]
		all = append(all, fmt.Sprintf("%s: unexpected violation (%s): %s", look.Workload, first.Anomaly, first.Sentence))
	}
	return all
}
