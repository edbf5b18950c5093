package compare_test

import (
	"testing"

	"github.com/rashomon-io/rashomon/internal/testtier/speed"
)

func TestMain(m *testing.M) {
	speed.Up()
	m.Run()
}
