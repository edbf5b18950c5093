package docker

import (
	"errors"
	"os"

	"github.com/rashomon-io/rashomon/harness/cluster/internal/agent"
	"github.com/rashomon-io/rashomon/internal/build/rebuild"
	"github.com/rashomon-io/rashomon/internal/node/worldrules"
)

// serves says that this program calls Main, and so can be what runs in
// containers.
var serves bool

var errNoMain = errors.New("this program must call docker.Main, targets.Main or rashomon.Command.Main at the start of main; in a test, add func TestMain(m *testing.M) { docker.Main(); os.Exit(m.Run()) }")

// Main carries out a hidden subcommand and exits, if the command line asks for
// one: this world starts the very binary again, in containers and as its reaper.
// Call it first thing in main, and in TestMain of tests in this world, or else Build
// refuses. Where the binary itself cannot run in containers, as one that is linked
// dynamically, the Go toolchain builds its package again, statically, if nodes are that
// binary; see package rebuild.
func Main() {
	serves = true
	worldrules.Link(worldName, World)
	if dir, err := os.Getwd(); err == nil {
		rebuild.StartedIn = dir
	}
	agent.Serve(map[string]func([]string) error{"reaper": reap})
}
