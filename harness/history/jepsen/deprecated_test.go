package jepsen_test

import (
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/harness/history/jepsen"
)

func TestDeprecatedBalance(t *testing.T) {
	const bank = `{:process 0, :type :invoke, :f :read, :value nil}
{:process 0, :type :ok, :f :read, :value {0 10, 1 10}}
`
	for initial, want := range map[string]int64{"10": 10, "": 0, "{0 10, 1 10}": 0} {
		made, err := jepsen.Read(strings.NewReader(bank), jepsen.Options{Model: "bank", Initial: initial})
		if err != nil || made.Balance != want {
			t.Errorf("Initial %q: Balance = %d, %v; want %d", initial, made.Balance, err, want)
		}
	}
}
