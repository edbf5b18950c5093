package systemtest

import "testing"

func TestRewordNamesFieldsOfSystem(t *testing.T) {
	for advice, want := range map[string]string{
		"the ready timeout of 10s (--ready-timeout, or Trial.Timeouts.Ready)": "the ready timeout of 10s (System.Timeouts.Ready)",
		"If the system needs longer, raise --recovery-timeout.":               "If the system needs longer, raise System.Timeouts.Recovery.",
		"found by --workload set --start-timeout 1s":                          "found by --workload set --start-timeout 1s",
	} {
		if got := Reword(advice); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
