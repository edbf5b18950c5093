package command

import (
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/formats/jepsen"
	"github.com/rashomon-io/rashomon/nemesis"
	"github.com/rashomon-io/rashomon/targets/fromfile"
)

// A completer suggests values for the word that the user has started to type.
type completer = func(command *cobra.Command, args []string, typed string) ([]string, cobra.ShellCompDirective)

// addCompletions registers the completions for the flags of a command and its subcommands.
func (c Command) addCompletions(command *cobra.Command) {
	for name, complete := range map[string]completer{
		"target": c.completeTarget, "workload": c.completeWorkload, "world": completeWorld, "nemesis": c.completeNemesis,
		"model": completeOneOf(jepsen.Models()), "engine": completeOneOf(engines), "verdict": completeOneOf(verdicts),
	} {
		if command.Flags().Lookup(name) == nil {
			continue
		}
		if name == "workload" && command.Flags().Lookup("model") != nil { // another name for --model
			complete = completeOneOf(jepsen.Models())
		}
		_ = command.RegisterFlagCompletionFunc(name, complete) // fails only if the flag has a completion already
	}
	for _, child := range command.Commands() {
		c.addCompletions(child)
	}
}

// startingWith returns the candidates that complete the typed word.
func startingWith(typed string, candidates []string) []string {
	return slices.DeleteFunc(slices.Clone(candidates), func(candidate string) bool { return !strings.HasPrefix(candidate, typed) })
}

func completeOneOf(names []string) completer {
	return func(_ *cobra.Command, _ []string, typed string) ([]string, cobra.ShellCompDirective) {
		return startingWith(typed, names), cobra.ShellCompDirectiveNoFileComp
	}
}

// completeTarget suggests targets, their options after a colon, and YAML files in the current
// directory. If none matches, the shell completes a path.
func (c Command) completeTarget(_ *cobra.Command, _ []string, typed string) ([]string, cobra.ShellCompDirective) {
	var names []string
	for _, system := range c.Targets {
		names = append(names, system.Name+"\t"+system.About)
		if strings.Contains(typed, ":") {
			for _, options := range system.Options {
				names = append(names, system.Name+":"+options)
			}
		}
	}
	entries, _ := os.ReadDir(".") // without them, there are fewer suggestions
	names = append(names, xslices.Filter(xslices.Map(entries, os.DirEntry.Name), fromfile.Names)...)
	return startingWith(typed, names), cobra.ShellCompDirectiveDefault
}

// completeOneTarget is completeTarget for commands that take a single target.
func (c Command) completeOneTarget(command *cobra.Command, args []string, typed string) ([]string, cobra.ShellCompDirective) {
	if len(args) > 0 {
		return nil, cobra.ShellCompDirectiveNoFileComp
	}
	return c.completeTarget(command, args, typed)
}

func (c Command) completeWorkload(_ *cobra.Command, _ []string, typed string) ([]string, cobra.ShellCompDirective) {
	names := xslices.Map(c.workloads(), harness.Workload.Name)
	return startingWith(typed, names), cobra.ShellCompDirectiveDefault // a workload may be a file
}

func completeWorld(_ *cobra.Command, _ []string, typed string) ([]string, cobra.ShellCompDirective) {
	names := xslices.Map(allWorlds, cluster.World.Name)
	names = startingWith(typed, append(names, attachWord))
	if slices.Equal(names, []string{attachWord}) {
		return names, cobra.ShellCompDirectiveNoFileComp | cobra.ShellCompDirectiveNoSpace
	}
	return names, cobra.ShellCompDirectiveNoFileComp
}

// completeNemesis completes the last fault of a comma-separated list.
func (c Command) completeNemesis(_ *cobra.Command, _ []string, typed string) ([]string, cobra.ShellCompDirective) {
	last := strings.LastIndexByte(typed, ',') + 1
	var names []string
	for _, entry := range nemesis.List(c.Families...) {
		example := strings.ContainsAny(entry.Word, "@=,") // stands for a pattern, not a fault
		if !example && strings.Contains(entry.Word, ":") == strings.Contains(typed[last:], ":") {
			names = append(names, typed[:last]+entry.Word)
		}
	}
	return startingWith(typed, names), cobra.ShellCompDirectiveNoFileComp
}
