package agent

import (
	"cmp"
	"context"
	"slices"

	"github.com/rashomon-io/rashomon/internal/base/proc"
	"github.com/rashomon-io/rashomon/internal/base/runpolicy"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/node/stopsignal"
)

// terminate begins a graceful stop of the node, which ends with ctx at the latest.
func terminate(ctx context.Context, request SignalRequest) (await func() string, err error) {
	if err := checkNamespace(); err != nil {
		return nil, err
	}
	node := stopsignal.Host{StopSignal: runpolicy.Signal(request.Instead), IDs: targetProcesses}
	stop, err := stopsignal.Send(node, request.Grace)
	if err != nil {
		return nil, err
	}
	return stop.Follow(ctx), nil
}

// targetProcesses returns the node's processes, the oldest first, which is the main one. It leaves out what the engine has
// started beside that, such as a health check. Such a command has no parent in the namespace.
func targetProcesses() []int {
	ids, _ := processes("") // Without /proc there are none.
	stats := map[int]proc.Stat{}
	for _, id := range ids {
		stats[id] = proc.StatOf(id)
	}
	ids = xslices.Filter(ids, func(id int) bool { return !stats[id].IsDead() })
	slices.SortFunc(ids, func(a, b int) int { return cmp.Or(cmp.Compare(stats[a].Started, stats[b].Started), cmp.Compare(a, b)) })
	return xslices.Filter(ids, func(id int) bool {
		for slices.Contains(ids, stats[id].Parent) {
			id = stats[id].Parent
		}
		return id == ids[0] || stats[id].Parent != 0
	})
}
