package command

import (
	"cmp"
	"fmt"
	"runtime/debug"
	"strings"

	"github.com/spf13/cobra"

	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/build/rebuild"
)

func (c Command) versionCommand() *cobra.Command {
	command := &cobra.Command{
		Use:     "version",
		Short:   "Print the version, commit and Go version",
		Example: c.example("  NAME version --json"),
		Args:    noOperands,
		RunE: func(command *cobra.Command, _ []string) error {
			build, ok := debug.ReadBuildInfo()
			if !ok {
				return failureError{fmt.Errorf("this binary has no build information; build it with the go command")}
			}
			build.Main.Version = cmp.Or(releaseVersion, build.Main.Version)
			fmt.Fprintln(command.OutOrStdout(), version(c.Name, build))
			outputOf(command).document = newVersionDocument(c.Name, build)
			return nil
		},
	}
	printsResult(command, "the version")
	return command
}

// releaseVersion is set by the linker in release archives; see internal/release.
var releaseVersion string

// version is one line. The commit is only known to a build in a clone, and
// "modified" says that the clone differed from it.
func version(name string, build *debug.BuildInfo) string {
	v := newVersionDocument(name, build)
	words := []string{v.Name, v.Version, "commit", cmp.Or(v.Commit, "unknown")}
	if v.Modified {
		words = append(words, "modified")
	}
	if v.Rashomon != "" {
		words = append(words, "with rashomon", v.Rashomon)
	}
	return strings.Join(append(words, v.Go), " ")
}

func newVersionDocument(name string, build *debug.BuildInfo) versionDocument {
	settings := map[string]string{}
	for _, setting := range build.Settings {
		settings[setting.Key] = setting.Value
	}
	v := versionDocument{
		Name: name, Version: cmp.Or(build.Main.Version, "(devel)"), Go: build.GoVersion,
		Commit: settings["vcs.revision"], Modified: settings["vcs.modified"] == "true",
	}
	if required := xslices.Find(build.Deps, func(m *debug.Module) bool { return m.Path == rebuild.Module }); required != nil {
		v.Rashomon = cmp.Or(required.Version, "(devel)")
	}
	return v
}
