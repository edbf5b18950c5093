package nemesis

import (
	"context"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
)

func TestKeywordsInAnyCase(t *testing.T) {
	inject := func(context.Context, cluster.Cluster, cluster.Node) error { return nil }
	own := FamiliesOf(harness.Target{Faults: []harness.Fault{{Family: history.Family{Name: "jam"}, Inject: inject}}})
	for text, usual := range map[string]string{
		"NONE":                                 "none",
		"All, No-Clock, No-jam, Overlap":       "all,no-clock,no-jam,overlap",
		"Clock:One:Offset=-1 H,Max-Skew=2 d":   "clock:one:offset=-1h0m0s,max-skew=2d",
		"Partition:Leader:Reset:For=5 s":       "partition:leader:reset:for=5s",
		"Partition:Clients-n1,n2":              "partition:clients-n1,n2",
		"Latency:TO=n1,n2:Port=Raft":           "latency:to=n1,n2:port=Raft",
		"Rooms:n1,n2/n3:Silent":                "rooms:n1,n2/n3:silent",
		"KILL:One:If-Supported@Server":         "kill:one:if-supported@Server",
		`Kill:Writer@n1:LOG:"Term A,B"`:        `kill:writer@n1:log:"Term A,B"`,
		"Kill:Writer@Before:Wal.go:12":         "kill:writer@before:Wal.go:12",
		"Kill:Writer@After:Sync":               "kill:writer@after:sync",
		"BitFlip:For=1 s:One:WAL":              "bitflip:for=1s:one:WAL",
		"Episode:Leader:Pause:With=Clock-Back": "episode:leader:pause:with=clock-back",
		"Kill,Cases:For=4 s:Rest=2 s:Turns":    "kill,cases:for=4s:rest=2s:turns",
		"jam:ONE":                              "jam:one",
	} {
		got, err := Parse(text, 0, own...)
		want, invalid := Parse(usual, 0, own...)
		if err != nil || invalid != nil {
			t.Errorf("%s: %v; %s: %v", text, err, usual, invalid)
		} else if got.Name() != want.Name() {
			t.Errorf("%s is named %s, want %s", text, got.Name(), want.Name())
		}
	}
	for _, text := range []string{"Jam", "no-Jam", "kill:N1", "kill:role=DB", "kill:for=1 5s", strings.Repeat("kill,", 10_000) + "kill"} {
		if _, err := Parse(text, 0, own...); err == nil {
			t.Errorf("%.40s was accepted", text)
		}
	}
}
