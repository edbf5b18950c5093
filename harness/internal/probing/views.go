package probing

import (
	"context"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
)

// An Agreement waits for nodes to list the same members.
type Agreement struct {
	Nodes []string
	Read  func(ctx context.Context, node string) ([]string, error)
	Now   func() time.Duration
	// Timeout is how long the lists may differ.
	Timeout time.Duration
}

// Run returns the lists if they still differ after the timeout, and otherwise nil. It disregards
// nodes that do not answer.
func (a Agreement) Run(ctx context.Context) *history.MemberViews {
	began := a.Now()
	for pause := firstPause; ; pause = min(pause*3/2, maxPause) {
		asked := a.Now()
		views := a.read(ctx)
		differs := func(v history.MemberView) bool { return !slices.Equal(v.Members, views[0].Members) }
		if ctx.Err() != nil || !slices.ContainsFunc(views, differs) {
			return nil
		}
		if asked-began >= a.Timeout {
			return &history.MemberViews{Time: a.Now(), Waited: asked - began, Views: views}
		}
		concurrently.Sleep(ctx, pause)
	}
}

func (a Agreement) read(ctx context.Context) []history.MemberView {
	views := concurrently.Map(a.Nodes, func(node string) (view history.MemberView) {
		if members, err := a.Read(ctx, node); err == nil {
			view = history.MemberView{Node: node, Members: slices.Compact(slices.Sorted(slices.Values(members)))}
		}
		return view
	})
	return slices.DeleteFunc(views, func(v history.MemberView) bool { return v.Node == "" })
}
