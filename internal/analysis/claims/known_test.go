package claims

import "testing"

func TestKnownFindingsAreReadBack(t *testing.T) {
	const key = "lost commit after restart"
	if name := Known(key); !IsKnown(name) || KnownKey(name) != key || IsKnown(key) {
		t.Errorf("%q is read as %q", name, KnownKey(name))
	}
}
