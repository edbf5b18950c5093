package stacks

import (
	"context"
	"runtime/debug"
	"runtime/pprof"
	"testing"
)

// The stack traces come from the runtime, so this fails if a Go release prints labels in another way.
func TestLabel(t *testing.T) {
	for _, test := range []struct {
		labels []string
		want   string
		found  bool
	}{
		{nil, "", false},
		{[]string{"node", "n1"}, "n1", true},
		{[]string{"node", "api-1"}, "api-1", true},
		{[]string{"node", ""}, "", true},
		{[]string{"a job", `"é"`, "node", "n2", "shard", "3"}, "n2", true},
		{[]string{"peer.node", "n1", "peer-node", "n2"}, "", false},
		{[]string{"job", "copy {node: n1}"}, "", false},
	} {
		pprof.Do(t.Context(), pprof.Labels(test.labels...), func(context.Context) {
			stack := string(debug.Stack())
			if got, found := Label(stack, "node"); got != test.want || found != test.found {
				t.Errorf("got %q, %t, want %q, %t, from\n%s", got, found, test.want, test.found, stack)
			}
		})
	}
}
