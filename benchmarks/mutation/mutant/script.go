package mutant

import "testing"

// A Script runs a fixed schedule and returns the harm that it observed, such as a lost write, or
// nil. It fails the test if it cannot follow the schedule.
type Script func(t *testing.T) (harm error)

// RunScripts runs each mutant's script as a subtest with the mutant's name. A script must report
// harm if its mutant is active, and none otherwise.
func RunScripts(t *testing.T, library Library, scripts map[string]Script) {
	t.Helper()
	if len(scripts) != len(library.Mutants) {
		t.Errorf("%d scripts for %d mutants", len(scripts), len(library.Mutants))
	}
	for _, m := range library.Mutants {
		t.Run(m.Name, func(t *testing.T) {
			script := scripts[m.Name]
			if script == nil {
				t.Fatal("the mutant has no script")
			}
			switch harm := script(t); {
			case Active(m.Name) && harm == nil:
				t.Error("the script observed no harm from the mutant")
			case Active(m.Name):
				t.Log(HarmPrefix + harm.Error())
			case harm != nil:
				t.Errorf("the script observed harm without the mutant: %v", harm)
			}
		})
	}
}

// HarmPrefix precedes the harm in the verbose output of RunScripts.
const HarmPrefix = "harm: "
