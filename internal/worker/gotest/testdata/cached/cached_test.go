package cached

import (
	"testing"

	"github.com/rashomon-io/rashomon/internal/worker/gotest"
)

func TestWithTrial(t *testing.T) { gotest.DisableCache() }

func TestWithoutTrial(t *testing.T) {}
