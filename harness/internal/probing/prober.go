package probing

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/assertions"
	"github.com/rashomon-io/rashomon/harness/internal/membership"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/node/logs"
	"github.com/rashomon-io/rashomon/internal/runfiles"
	"github.com/rashomon-io/rashomon/internal/trial/guard"
)

// A Prober compares the replicas at the end of a trial, and writes everything that was probed.
type Prober struct {
	Members *membership.Cluster
	Guard   *guard.Guard
	Now     func() time.Duration
	Dir     string            // the run directory
	Sampler *Sampler          // nil if the target has no probe
	Tally   *assertions.Tally // which already has what the drivers have printed
	// ReadLog returns a node's replicated log. It is nil if there is none.
	ReadLog func(context.Context, cluster.Node) ([]history.Step, error)
	// Timeout returns the recovery timeout, and AtMost shortens a wait for an inspected replay.
	Timeout func() time.Duration
	AtMost  func(time.Duration) time.Duration

	// The remaining fields are from the target.
	List        func(context.Context, cluster.Cluster, cluster.Node) ([]cluster.Node, error)
	MaxLag      uint64
	DurableTerm bool
	Driven      bool // so that drivers and companions assert too

	views *history.MemberViews // the first lasting disagreement about the members
}

// StartSampling samples the nodes, including those that join later, until stop is called.
func (p *Prober) StartSampling(ctx context.Context) (stop func()) {
	if p.Sampler == nil {
		return func() {}
	}
	p.Sampler.Now = p.Now
	return p.Sampler.Start(ctx, slices.Concat(p.Members.Tested(), p.Members.Spares()))
}

// Disagreed reports whether CompareMembers has found a disagreement.
func (p *Prober) Disagreed() bool { return p.views != nil }

// CompareMembers waits for the replicas that have caught up to list the same members, and keeps their
// lists if they do not. The timeout limits each call.
func (p *Prober) CompareMembers(ctx context.Context, catchUp *history.CatchUp, timeout time.Duration) {
	excluded := func(node cluster.Node) bool {
		behind := slices.ContainsFunc(catchUp.Behind, func(lag history.Lag) bool { return lag.Node == node })
		return behind || p.Members.MayExit(node) || !p.Members.Running(node)
	}
	read := func(ctx context.Context, node cluster.Node) ([]cluster.Node, error) {
		ctx, cancel := context.WithTimeout(ctx, timeout)
		defer cancel()
		return guard.Call(ctx, p.Guard, "the target's Members", func(ctx context.Context) ([]cluster.Node, error) {
			return p.List(ctx, p.Members, node)
		})
	}
	p.views = Agreement{
		Nodes: slices.DeleteFunc(p.Members.Tested(), excluded), Read: read, Now: p.Now, Timeout: p.Timeout(),
	}.Run(ctx)
}

// AwaitCatchUp waits until the members of the idle cluster have caught up. It uses the probe,
// or the replicated log if no probe reports an applied index. It returns nil without either.
func (p *Prober) AwaitCatchUp(ctx context.Context) *history.CatchUp {
	wait := Wait{
		Members: slices.DeleteFunc(p.Members.Tested(), p.Members.MayExit), Running: p.Members.Running, Now: p.Now,
		MaxLag: p.MaxLag, Timeout: p.Timeout(),
		Limit: p.AtMost(MaxTimeouts * p.Timeout()),
	}
	samples := p.Sampler.Samples()
	hasIndex := slices.ContainsFunc(samples, func(s history.Sample) bool { return s.Applied > 0 })
	var outcome *history.CatchUp
	if p.Sampler != nil {
		probed := wait
		probed.Read = p.Sampler.Position
		if len(samples) == 0 { // waiting will not help a probe that has never answered
			probed.Limit = 0
		}
		outcome = new(probed.Run(ctx))
	}
	foundLag := outcome != nil && len(outcome.Behind) > 0
	if p.ReadLog != nil && !hasIndex && !foundLag {
		wait.Read = p.storedPosition
		outcome = new(wait.Run(ctx))
		outcome.FromLog = true
	}
	if outcome != nil {
		for i, lag := range outcome.Behind {
			outcome.Behind[i].Error = fmt.Sprintf("%.500s", lag.Error)
		}
	}
	return outcome
}

func (p *Prober) storedPosition(ctx context.Context, node cluster.Node) (Position, error) {
	steps, err := p.ReadLog(ctx, node)
	if err != nil && len(steps) > 0 { // the node may have been writing
		steps, err = p.ReadLog(ctx, node)
	}
	return StoredPosition(steps, err == nil), nil
}

// Write records the samples, the outcome of AwaitCatchUp and the assertions in the logs.
func (p *Prober) Write(catchUp *history.CatchUp) error {
	probes := history.Probes{CatchUp: catchUp, MemberViews: p.views}
	if p.Sampler != nil {
		probes.Probed = true
		probes.DurableTerm = p.DurableTerm
		probes.Samples = p.Sampler.Samples()
	}
	p.scanAssertions(p.Tally, filepath.Join(p.Dir, history.LogsDir))
	probes.Assertions, probes.AssertionErrors = p.Tally.Result()
	if catchUp == nil && len(probes.Assertions)+len(probes.AssertionErrors) == 0 {
		return nil
	}
	return runfiles.WriteProbes(p.Dir, &probes)
}

// asserters returns the directories of logs whose assertions count.
func (p *Prober) asserters() []string {
	all := p.Members.All()
	if !p.Driven {
		return all
	}
	entries, _ := os.ReadDir(filepath.Join(p.Dir, history.LogsDir)) // The drivers have written to it.
	for _, entry := range entries {
		if entry.IsDir() && !strings.HasPrefix(entry.Name(), ".") {
			all = append(all, entry.Name())
		}
	}
	return xslices.Distinct(all)
}

// AssertionFailed reports whether an assertion is known to have failed so far. It may be called while the nodes run.
func (p *Prober) AssertionFailed(ctx context.Context, logFiles []string) bool {
	tally := assertions.NewTally(nil, nil)
	p.scanAssertions(tally, filepath.Join(p.Dir, history.LogsDir))
	if len(logFiles) > 0 {
		copies := filepath.Join(p.Dir, "log-copies")
		defer os.RemoveAll(copies)
		for _, node := range p.Members.All() {
			_ = p.Members.Collect(ctx, node, filepath.Join(copies, node, "data"), logFiles...) // The last collection reports errors.
		}
		p.scanAssertions(tally, copies)
	}
	return tally.Failed() || p.Tally.Failed()
}

// scanAssertions scans the nodes' output, and the log files that have been collected, in a directory of logs.
func (p *Prober) scanAssertions(tally *assertions.Tally, dir string) {
	for _, node := range p.asserters() {
		for _, name := range []string{"stderr.log", "stdout.log", "data"} {
			err := filepath.WalkDir(filepath.Join(dir, node, name), func(path string, entry fs.DirEntry, err error) error {
				if err != nil || !entry.Type().IsRegular() {
					return err
				}
				file, err := os.Open(path)
				if err != nil {
					return err
				}
				return errors.Join(tally.Scan(node, io.LimitReader(file, logs.Limit)), file.Close())
			})
			if err != nil && !errors.Is(err, fs.ErrNotExist) {
				tally.AddError(err.Error())
			}
		}
		for _, path := range logs.AntithesisFiles(filepath.Join(dir, node)) {
			file, err := os.Open(path)
			if err == nil {
				err = errors.Join(tally.ScanAntithesis(node, file), file.Close())
			}
			if err != nil {
				tally.AddError(err.Error())
			}
		}
	}
}
