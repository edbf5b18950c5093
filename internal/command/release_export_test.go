package command

import (
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// The tests of released behaviour are in package command_test, because they import
// internal/textbook, which imports this package.

func RootOf(c Command) *cobra.Command { return c.rootCommand() }

func ReadCampaignFile(path string, flags *pflag.FlagSet) error { return readFlags(path, flags) }

// Execute runs the command with the built-in systems, and returns its exit code and output.
func Execute(args ...string) (code int, stdout, stderr string) {
	var out, errs strings.Builder
	code = rashomon.run(args, &out, &errs)
	return code, out.String(), errs.String()
}
