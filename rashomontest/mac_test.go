package rashomontest_test

import (
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/internal/node/worldrules"
	"github.com/rashomon-io/rashomon/rashomontest"
)

func TestPortsOnAMacSayHowToGetDocker(t *testing.T) {
	host := worldrules.Host
	t.Cleanup(func() { worldrules.Host = host })
	worldrules.Host = worldrules.Platform{OS: "darwin", Arch: "arm64"}
	_, err := rashomontest.System{Package: "./store", Ports: []string{"raft"}, Workload: "none"}.Target()
	for _, want := range []string{"extra ports", "start Docker", "rashomontest/containers"} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q in it", err, want)
		}
	}
}
