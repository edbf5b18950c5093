package docker

import (
	"debug/buildinfo"
	"fmt"
	"path/filepath"
	"runtime/debug"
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
	r := release{path: info.Path, version: info.Main.Version}
	for _, setting := range info.Settings {
		if setting.Key == "-ldflags" { // which stamp the version
			r.ldflags = setting.Value
		}
	}
	return r
}
