package kvop

import (
	"errors"
	"fmt"
	"testing"

	"github.com/rashomon-io/rashomon/harness/history"
)

func TestUnsupportedIsReadBack(t *testing.T) {
	ofClient := fmt.Errorf("no ranges: %w", errors.ErrUnsupported)
	o := &history.Operation{Outcome: history.Fail, Error: UnsupportedPrefix + ofClient.Error()}
	if !IsUnsupported(o) || Reason(o) != "no ranges" {
		t.Errorf("%q: got unsupported %t, with the reason %q", o.Error, IsUnsupported(o), Reason(o))
	}
}
