package fromfile

import (
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

func TestSuggestKeys(t *testing.T) {
	for unknown, want := range map[string]string{
		"env": "environment", "leaderOnly": "leader-only", "cleint": "client", "command": "program", "known": "known under claims", "header": "headers in a step",
	} {
		if got := suggestKeys(unknown); !strings.Contains(got, want) {
			t.Errorf("%s: got %q, want %s", unknown, got, want)
		}
	}
	if got := suggestKeys("colour"); got != "" {
		t.Errorf("colour: got %q", got)
	}
}

func TestAnUnknownFieldListsTheKnownOnes(t *testing.T) {
	for _, data := range []any{question{}, reply{}, &bound{}} {
		_, err := fixed("{{.Old}}").fill(data)
		if err == nil || !strings.Contains(err.Error(), " .Expected,") || !strings.Contains(err.Error(), " .Key,") || strings.Contains(err.Error(), "Bind") {
			t.Errorf("%T: got %v", data, err)
		}
	}
	if _, err := fixed("{{.Member.Old}}").fill(question{}); err == nil || strings.Contains(err.Error(), ".Expected") {
		t.Errorf("the field of a field: got %v", err)
	}
}

func TestOthersLeavesOutTheNode(t *testing.T) {
	at := place{Place: cluster.Place{Node: "n2", Peers: map[cluster.Node]string{"n1": "a", "n2": "b", "n3": "c"}}}
	got, err := fixed(`{{join "," "%s=%s" (.Others .Peers)}} {{.Peers.n2}} {{sub (slice .Node 1) 1}}`).fill(at)
	if want := "n1=a,n3=c b 1"; got != want {
		t.Errorf("got %q (%v), want %q", got, err, want)
	}
}
