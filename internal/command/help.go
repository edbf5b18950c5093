package command

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/rashomon-io/rashomon/internal/base/plural"
)

// groupAnnotation is the key of the flag annotation whose single value is the flag's heading in
// the help.
const groupAnnotation = "group"

// Headings of flags.
const (
	searchFlags  = "Search"
	matrixFlags  = "Combinations"
	filterFlags  = "Filter"
	clusterFlags = "Cluster"
	loadFlags    = "Workload"
	faultFlags   = "Faults"
	phaseFlags   = "Phases"
	waitFlags    = "Timeouts"
	checkerFlags = "Checker"
	jepsenFlags  = "Jepsen histories"
	shardFlags   = "Sharding"
	jobFlags     = "Kubernetes"
	outputFlags  = "Output"
)

// headings is the order of the headings in the help.
var headings = []string{
	matrixFlags, searchFlags, filterFlags, clusterFlags, loadFlags, faultFlags, phaseFlags, waitFlags,
	checkerFlags, jepsenFlags, shardFlags, jobFlags, outputFlags,
}

// helpWidth is the number of columns at which the descriptions of flags wrap.
const helpWidth = 100

// group lists the named flags under a heading in the help.
func group(flags *pflag.FlagSet, heading string, names ...string) {
	for _, name := range names {
		if err := flags.SetAnnotation(name, groupAnnotation, []string{heading}); err != nil {
			panic(err)
		}
	}
}

// flagHelp lists the flags by heading. Flags without a heading come first.
func flagHelp(flags *pflag.FlagSet) string {
	sections := map[string]*pflag.FlagSet{}
	flags.VisitAll(func(flag *pflag.Flag) {
		if flag.Hidden {
			return
		}
		heading := strings.Join(flag.Annotations[groupAnnotation], " ")
		if sections[heading] == nil {
			sections[heading] = pflag.NewFlagSet(heading, pflag.ContinueOnError)
		}
		sections[heading].AddFlag(withoutBoolSuffix(flag))
	})
	var texts []string
	for _, heading := range slices.SortedFunc(maps.Keys(sections), func(a, b string) int {
		return cmp.Or(cmp.Compare(slices.Index(headings, a), slices.Index(headings, b)), cmp.Compare(a, b))
	}) {
		title := cmp.Or(heading, "Flags")
		texts = append(texts, fmt.Sprintf("%s:\n%s", title, sections[heading].FlagUsagesWrapped(helpWidth)))
	}
	return strings.Join(texts, "\n")
}

// withoutBoolSuffix returns a flag that the help lists as "--json" instead of "--json[=true|false]".
func withoutBoolSuffix(flag *pflag.Flag) *pflag.Flag {
	if flag.Value.Type() != "bool" {
		return flag
	}
	plain := *flag
	plain.Value = struct{ pflag.Value }{flag.Value} // hides the method IsBoolFlag
	return &plain
}

func init() { cobra.AddTemplateFunc("rashomonFlags", flagHelp) }

// groupFlagsInHelp makes the help of root and its subcommands use flagHelp.
func groupFlagsInHelp(root *cobra.Command) {
	root.SetUsageTemplate(strings.Replace(root.UsageTemplate(), "Flags:\n{{.LocalFlags.FlagUsages ", "{{rashomonFlags .LocalFlags ", 1))
}

// addGroup adds commands that the help lists under one title.
func addGroup(root *cobra.Command, id, title string, commands ...*cobra.Command) {
	root.AddGroup(&cobra.Group{ID: id, Title: title + ":"})
	for _, command := range commands {
		command.GroupID = id
	}
	root.AddCommand(commands...)
}

// The short help leaves out advancedCommands, and shows only commonFlags.
var (
	advancedCommands = []string{"campaign", "test", "debug", "runs", "serve", "export", "check-target", "doctor", "images", "completion", "version"}
	commonFlags      = []string{
		"world", "nodes", "workload", "nemesis", "duration", "seed", "replay", "seeds", "for", "keep-going", "repeat",
		"target", "model", "claim", "initial", "dir", "json", "verbose", "help",
	}
)

// maxShortFlags is the number of flags up to which the short help of a command lists all.
const maxShortFlags = 12

// shortenHelp makes the help list only the common commands and flags, unless the command line is
// "help all [COMMAND]" or has --verbose. It returns the arguments without "all".
func shortenHelp(root *cobra.Command, args []string) []string {
	if len(args) >= 2 && args[0] == "help" && args[1] == "all" {
		return slices.Delete(slices.Clone(args), 1, 2)
	}
	full := root.HelpFunc()
	root.SetHelpFunc(func(command *cobra.Command, args []string) {
		hidden := 0
		if verbose, _ := command.Flags().GetBool("verbose"); !verbose {
			hidden = hideAdvanced(command)
		}
		full(command, args)
		gap, noun := "\n", "flag"
		if command == root {
			gap, noun = "", "command"
		}
		if name := strings.TrimPrefix(command.CommandPath(), root.Name()); hidden > 0 {
			fmt.Fprintf(command.OutOrStdout(), "%sUse \"%s help all%s\" to see %s.\n", gap, root.Name(), name, plural.Count(hidden, "more "+noun))
		}
	})
	return args
}

// hideAdvanced hides built-in commands or flags from the help, and returns their number.
func hideAdvanced(command *cobra.Command) (hidden int) {
	for _, sub := range command.Commands() {
		if !command.HasParent() && sub.IsAvailableCommand() && slices.Contains(advancedCommands, sub.Name()) {
			sub.Hidden = true
			hidden++
		}
	}
	var flags []*pflag.Flag
	command.Flags().VisitAll(func(flag *pflag.Flag) { flags = append(flags, flag) })
	if len(flags) <= maxShortFlags || command.Annotations[resultAnnotation] == "" { // A custom command has none.
		return hidden
	}
	for _, flag := range flags {
		if !flag.Hidden && !slices.Contains(commonFlags, flag.Name) {
			flag.Hidden = true
			hidden++
		}
	}
	return hidden
}
