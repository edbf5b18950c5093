package identity

import "testing"

func TestTheRoleOfAKindIsReadBack(t *testing.T) {
	for kind := range roleVerbs {
		ofRole := kind.withRole("db")
		if ofRole == kind || ofRole.General() != kind.atRole() {
			t.Errorf("%q at a role is %q, which is read as %q", kind, ofRole, ofRole.General())
		}
		if kind.General() != kind {
			t.Errorf("%q has no role, but is read as %q", kind, kind.General())
		}
	}
}
