package policy_test

import (
	"testing"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/policy"
)

func TestDeclarationUsesTheSyntaxOfTheUser(t *testing.T) {
	allow := policy.Allow(anomaly.NoRecovery)
	builtIn := history.Manifest{Version: history.Version, Command: "rashomon run raft"}
	for _, test := range []struct {
		declaration policy.Declaration
		manifest    history.Manifest
		want        string
	}{
		{allow, history.Manifest{Version: history.Version, File: "db/store.yaml"}, "add claims: {allow: [no recovery]} to store.yaml"},
		{allow, history.Manifest{Version: history.Version, OfSystem: true}, `add Allow: []string{"no recovery"} to the System`},
		{allow, history.Manifest{Version: history.Version, Test: "TestStore"}, `add Claim: history.Claim{Allow: []string{"no recovery"}} to the Target`},
		{allow, builtIn, `add --allow "no recovery"`},
		{allow, history.Manifest{}, `add --allow "no recovery"`},
		{policy.NoFailover, builtIn, "add NoFailover: true to the Target"},
	} {
		if got := test.declaration.Step(test.manifest); got != test.want {
			t.Errorf("got %s, want %s", got, test.want)
		}
	}
}
