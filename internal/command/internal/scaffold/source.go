package scaffold

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"runtime/debug"
	"strings"

	"github.com/rashomon-io/rashomon/internal/base/lazy"
	"github.com/rashomon-io/rashomon/internal/build/rebuild"
)

// A Source says where a scaffold gets Rashomon. At most one field is set; neither is if
// this is a development build whose sources are unknown.
type Source struct {
	Version string // a published version, or a query such as "latest"
	Dir     string // the absolute path of a checkout
}

var versionQuery = lazy.Regexp(`^(latest|v\d+\.\d+\.\d+[\w.-]*|[0-9a-f]{7,40})$`)

// ParseSource returns the Source for a version, a commit, "latest" or a directory.
func ParseSource(text string) (Source, error) {
	if versionQuery().MatchString(text) {
		return Source{Version: text}, nil
	}
	dir, err := filepath.Abs(text)
	if err == nil {
		_, err = os.Stat(filepath.Join(dir, "rashomon.go"))
	}
	if err != nil {
		return Source{}, fmt.Errorf("%q is not a version, a commit, \"latest\" or a checkout of Rashomon", text)
	}
	return Source{Dir: dir}, nil
}

// OwnSource returns the Source that the running program was built from.
func OwnSource(ctx context.Context) Source {
	build, _ := debug.ReadBuildInfo()
	dir, _ := rebuild.Sources(ctx) // A prebuilt binary has no sources.
	return sourceOf(build, dir)
}

// sourceOf chooses between the version in the build information and the directory of the
// sources. A build from a checkout has a version too, but it may never have been pushed.
func sourceOf(build *debug.BuildInfo, dir string) Source {
	var own debug.Module
	if build != nil {
		for _, m := range append([]*debug.Module{&build.Main}, build.Deps...) {
			if m.Path == rebuild.Module && m.Replace == nil {
				own = *m
			}
		}
	}
	usable := strings.HasPrefix(own.Version, "v") && !strings.HasSuffix(own.Version, "+dirty")
	if usable && (own.Sum != "" || dir == "") {
		return Source{Version: own.Version}
	}
	return Source{Dir: dir}
}
