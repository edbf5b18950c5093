package docker

import (
	"debug/buildinfo"
	"fmt"
	"path/filepath"
	"runtime/debug"

	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// shippedBeside returns the path of the executable's build for another platform, which a release
// archive ships beside it as NAME-GOOS-GOARCH. The error wraps fs.ErrNotExist if there is none.
// A binary of another release is refused, because its agent may speak another protocol.
func shippedBeside(executable, goos, goarch string) (string, error) {
	executable, err := filepath.EvalSymlinks(executable)
	if err != nil {
		return "", err
	}
	path := fmt.Sprintf("%s-%s-%s", executable, goos, goarch)
	theirs, err := buildinfo.ReadFile(path)
	if err != nil {
		return "", err
	}
	ours, err := buildinfo.ReadFile(executable)
	if err != nil {
		return "", err
	}
	if releaseOf(theirs) != releaseOf(ours) {
		return "", fmt.Errorf("%s is from another release (install both files from one archive)", path)
	}
	return path, nil
}

// A release identifies a program and its version, whatever the platform.
type release struct{ path, version, ldflags string }

func releaseOf(info *debug.BuildInfo) release {
	ldflags := xslices.Find(info.Settings, func(s debug.BuildSetting) bool { return s.Key == "-ldflags" }) // which stamp the version
	return release{info.Path, info.Main.Version, ldflags.Value}
}
