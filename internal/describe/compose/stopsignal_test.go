package compose

import (
	"testing"

	"github.com/compose-spec/compose-go/v2/types"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

func TestStopSignalIsGraceful(t *testing.T) {
	for signal, want := range map[string]string{"SIGINT": "SIGINT", "SIGKILL": "", "KILL": "", "9": ""} {
		var service types.ServiceConfig
		service.StopSignal = signal
		program := new(Project).withPolicies(cluster.Program{}, service)
		if program.StopSignal != want {
			t.Errorf("%s: got %q, want %q", signal, program.StopSignal, want)
		}
	}
}
