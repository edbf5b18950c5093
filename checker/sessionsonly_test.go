package checker

import (
	"fmt"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/formats/jepsen"
)

func TestRegistersWithoutInvocations(t *testing.T) {
	// The reader's lines come first, so the order of lines is no real-time order.
	const text = `{:process 1, :type :ok, :f :read, :value [:link 20]}
{:process 1, :type :ok, :f :read, :value [:post %s]}
{:process 0, :type :ok, :f :write, :value [:post 10]}
{:process 0, :type :ok, :f :cas, :value [:link [%s 20]]}
{:process "late", :type :info, :f :write, :value [:post 11]}
{:process 2, :type :ok, :f :write, :value [:link 19]}
`
	for _, c := range []struct {
		post, expected, claim string
		want                  Conformance
	}{
		{"10", "19", history.Sequential, AsClaimed},
		{"11", "19", history.Sequential, AsClaimed},
		{"10", "nil", history.Sequential, AsClaimed},
		{"nil", "19", history.Sequential, NotAsClaimed},
		{"nil", "nil", history.Sequential, NotAsClaimed},
		{"10", "19", "", Undecided},
		{"10", "19", history.Linearizable, Undecided},
		{"10", "19", history.LinearizableWrites, Undecided},
		{"10", "19", "stale by at most 1 version", Undecided},
		{"99", "19", "", NotAsClaimed},
	} {
		made, err := jepsen.Read(strings.NewReader(fmt.Sprintf(text, c.post, c.expected)), jepsen.Options{})
		if err != nil || !made.History.SessionsOnly {
			t.Fatalf("%+v: SessionsOnly is %t: %v", c, made.History.SessionsOnly, err)
		}
		run := &history.Run{History: made.History}
		if c.claim != "" {
			run.Manifest.Claim.Guarantees = []string{c.claim}
		}
		if result := Check(t.Context(), run, Register, Options{}); result.AsClaimed != c.want {
			t.Errorf("%+v: got %s (%s)", c, result.AsClaimed, result.Why())
		}
	}
}
