package consensus_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/rashomon-io/rashomon/targets/internal/consensus"
)

func TestTransferThatTimedOutIsNotRepeated(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		nodes := startLibraryNodes(t, "a", "b", "c")
		a := nodes["a"]
		requireDone(t, a.BootstrapCluster(raft.Configuration{Servers: []raft.Server{{ID: "a", Address: "a"}}}))
		<-a.LeaderCh()
		requireDone(t, a.AddVoter("b", "b", 0, 0))
		requireDone(t, a.AddVoter("c", "c", 0, 0))
		nodes.isolate("c")

		member := &consensus.Member{Raft: a.Raft}
		if member.Transfer(t.Context(), "c") == nil {
			t.Fatal("a node that is cut off has taken over")
		}
		began := time.Now()
		if err := member.Transfer(t.Context(), "c"); err == nil || time.Since(began) > 0 {
			t.Errorf("the second transfer returned %v after %v, want an error at once", err, time.Since(began))
		}
		if err := member.Transfer(t.Context(), "b"); err != nil {
			t.Errorf("transfer to another node: %v", err)
		}
	})
}
