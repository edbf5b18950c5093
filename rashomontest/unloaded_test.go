package rashomontest_test

import (
	"context"
	"testing"

	"github.com/rashomon-io/rashomon/rashomontest"
)

func TestWorkersNeedNoClient(t *testing.T) {
	leads := func(context.Context, string) (bool, error) { return true, nil }
	state := func(context.Context, string) (rashomontest.NodeState, error) { return rashomontest.NodeState{}, nil }
	for name, system := range map[string]rashomontest.System{
		"leader":   {Leader: leads},
		"probe":    {Probe: rashomontest.Probe{Read: state}},
		"patterns": {LogPatterns: []string{"two leaders"}},
		"nothing":  {},
	} {
		system.Command = "sleep"
		target, err := system.Target()
		if refused := name == "nothing"; refused != (err != nil) || !refused && target.Defaults.Workload != "none" {
			t.Errorf("%s: got the workload %q and the error %v", name, target.Defaults.Workload, err)
		}
	}
}
