package redis_test

import (
	"fmt"
	"os/exec"
	"testing"

	"github.com/rashomon-io/rashomon/internal/testtier"
)

// TestMain is not part of the example. It keeps this real server out of Rashomon's fast tests.
func TestMain(m *testing.M) {
	if !testtier.Enabled() {
		fmt.Printf("full tier only (runs Redis): set %s=1\n", testtier.Variable)
		return
	}
	m.Run()
}

// The example skips without Redis, which CI must not overlook.
func TestRedisIsInstalled(t *testing.T) {
	if _, err := exec.LookPath("redis-server"); err != nil {
		testtier.Missing(t, err)
	}
}
