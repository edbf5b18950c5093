package marks

import (
	"testing"
)

func TestLossesAreReadBack(t *testing.T) {
	const caller = "main.save (state.go:31)"
	for _, c := range []struct {
		written, stored, caller string
		want                    Loss
	}{
		{
			LostWrites("my log", caller, 1024, 1024), "my log: 1,024 bytes written by " + caller + ", never synced, lost",
			caller, Loss{"n1", "my log", "1,024 bytes written by " + caller, Lost},
		},
		{
			LostWrites("log", "", 24, 3), "log: 24 bytes written, never synced, torn (3 lost)",
			"", Loss{"n1", "log", "24 bytes written", Torn},
		},
		{
			LostWrites("db", MappedMemory, 1, 1), "db: 1 byte written to mapped memory, never synced, lost",
			MappedMemory, Loss{"n1", "db", "1 byte written to mapped memory", Lost},
		},
		{
			UndoneChange("a: renamed to b", caller), "a: renamed to b by " + caller + ", never synced, undone",
			caller, Loss{"n1", "a", "renamed to b by " + caller, Undone},
		},
	} {
		if c.written != c.stored {
			t.Errorf("wrote %q, but stored runs have %q", c.written, c.stored)
		}
		got, ok := ParseLoss(AtNode("n1", c.written))
		if !ok || got != c.want {
			t.Errorf("%q: got %+v, want %+v", c.written, got, c.want)
		}
		if !got.MadeBy(c.caller) || got.MadeBy("main.other (state.go:40)") {
			t.Errorf("%q should have been made only by %q", c.written, c.caller)
		}
	}
	if got, ok := ParseLoss(AtNode("n1", "and 3 more changes")); ok {
		t.Errorf("a summary was read as %+v", got)
	}
}

func TestAdviceIsReadBack(t *testing.T) {
	const violation = "Every final read of k1 lacks 1 update."
	if AdvisesWaiting(violation) || !AdvisesWaiting(violation+" "+WaitLonger("10.000 s")) {
		t.Error("only the violation with the advice should advise waiting")
	}
}

func TestIsDescription(t *testing.T) {
	for kind, want := range map[string]bool{"read": false, "create-if-absent": false, "get(x)": true, "pop -> 1": true} {
		if got := IsDescription(kind); got != want {
			t.Errorf("%q: got %t, want %t", kind, got, want)
		}
	}
}
