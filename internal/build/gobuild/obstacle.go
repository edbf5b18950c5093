package gobuild

import (
	"context"
	"errors"
	"os"
	"testing"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/build/overlay"
	"github.com/rashomon-io/rashomon/internal/build/patch"
	"github.com/rashomon-io/rashomon/internal/build/rebuild"
	"github.com/rashomon-io/rashomon/internal/node/runenv"
)

// SimulationObstacle returns why no installed Go toolchain can build a node for the simulation. A node without a
// Package is part of the running program. The result is "" also if there is another problem, which the build will report.
func SimulationObstacle(program cluster.Program) string {
	if runenv.IsDeterministic() { // This process simulates already.
		return ""
	}
	var dirs []string
	inThisProgram := testing.Testing() || program.Package == ""
	if inThisProgram && !overlay.Applied() { // The module here is built again.
		dirs = append(dirs, rebuild.StartedIn)
	}
	if s, _, err := locate(program); err == nil && s.dir != "" {
		dirs = append(dirs, s.dir)
	} else if err == nil { // A published package is built outside any module.
		dirs = append(dirs, os.TempDir())
	}
	for _, dir := range dirs {
		if unsupported, ok := errors.AsType[*patch.UnsupportedError](patch.Check(context.Background(), dir)); ok {
			return unsupported.Reason()
		}
	}
	return ""
}
