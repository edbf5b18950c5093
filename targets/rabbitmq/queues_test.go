package rabbitmq

import (
	"encoding/json"
	"testing"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

type fiveNodes struct{ cluster.Cluster }

func (fiveNodes) Nodes() []cluster.Node { return cluster.Names(5) }

func TestQuorumQueuesAreOnAllNodes(t *testing.T) {
	arguments := (&client{Options: Options{quorum: true}, cluster: fiveNodes{}}).arguments()
	if err := arguments.Validate(); err != nil || arguments["x-quorum-initial-group-size"] != int32(5) {
		t.Errorf("%v: %v", arguments, err)
	}
}

// RabbitMQ 4 does not start with a mirroring policy.
func TestOnlyMirroredQueuesHaveAPolicy(t *testing.T) {
	for options, want := range map[Options]int{{}: 1, {quorum: true}: 0} {
		var parsed struct{ Policies []any }
		text := options.program(cluster.Place{Node: "n1"}).Files["definitions.json"]
		if err := json.Unmarshal(text, &parsed); err != nil || len(parsed.Policies) != want {
			t.Errorf("%+v: got %v, %v; want %d policies", options, parsed.Policies, err, want)
		}
	}
}
