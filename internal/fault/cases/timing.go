package cases

import (
	"errors"

	"github.com/rashomon-io/rashomon/internal/fault/faulttext"
)

// MaxCount is the largest Count of a [Timing].
const MaxCount = faulttext.MaxCases

// ErrMeasured is returned by a nemesis that has finished measuring. The harness then ends the faults phase.
var ErrMeasured = errors.New("the measurement is complete")

// A Timing says how a schedule plays its cases. The zero value means that it has none.
type Timing = faulttext.Timing
