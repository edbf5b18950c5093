package caller

import "testing"

// A trial passes its context to the user's functions, which may run trials of their own.
func TestArgsApplyToOneTrial(t *testing.T) {
	inner, args := TakeArgs(WithArgs(t.Context(), Args{Temporary: true}))
	if !args.Temporary {
		t.Error("the trial did not get its arguments")
	}
	if _, args := TakeArgs(inner); args.Temporary {
		t.Error("a trial within the trial got the same arguments")
	}
}
