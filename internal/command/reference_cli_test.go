package command_test

import (
	"cmp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/rashomon-io/rashomon/internal/command"
	"github.com/rashomon-io/rashomon/internal/textbook"
	"github.com/rashomon-io/rashomon/targets"
)

// writeCommands generates the command reference from the Cobra commands.
func writeCommands(t *testing.T, m *markdown) {
	top := root()
	top.InitDefaultCompletionCmd()
	commands := visibleCommands(top)
	flags := collectFlags(commands)

	rows := [][]string{{"Command", "Purpose"}}
	for _, c := range commands {
		name := commandName(c)
		rows = append(rows, []string{"[" + codeSpan(name) + "](#" + strings.ReplaceAll(name, " ", "-") + ")", plainText(c.Short)})
	}
	m.block("## Commands")
	m.table(rows)
	for _, c := range commands {
		writeCommand(m, c, flags)
	}
	m.block("## Shared flags")
	writeFlagTables(m, slices.DeleteFunc(slices.Clone(flags), func(f *documentedFlag) bool { return !f.shared() }), "### %s", true)
}

// visibleCommands returns the commands that the help lists, in the order of their groups.
func visibleCommands(parent *cobra.Command) (commands []*cobra.Command) {
	children := slices.Clone(parent.Commands())
	slices.SortStableFunc(children, func(a, b *cobra.Command) int { return groupIndex(a) - groupIndex(b) })
	for _, c := range children {
		if c.IsAvailableCommand() {
			commands = append(commands, c)
			if c.Name() != "completion" { // Cobra adds one subcommand for each shell.
				commands = append(commands, visibleCommands(c)...)
			}
		}
	}
	return commands
}

func groupIndex(c *cobra.Command) int {
	groups := c.Parent().Groups()
	if i := slices.IndexFunc(groups, func(g *cobra.Group) bool { return g.ID == c.GroupID }); i >= 0 {
		return i
	}
	return len(groups)
}

func commandName(c *cobra.Command) string {
	return strings.TrimPrefix(c.CommandPath(), c.Root().Name()+" ")
}

func writeCommand(m *markdown, c *cobra.Command, flags []*documentedFlag) {
	name := commandName(c)
	m.block("### %s", name)
	if name == "completion" {
		m.block("See [Shell completion](#shell-completion).")
		return
	}
	m.block("```text\n%s\n```", c.UseLine())
	for paragraph := range strings.SplitSeq(strings.TrimSpace(cmp.Or(c.Long, c.Short+".")), "\n\n") {
		if strings.Contains("\n"+paragraph, "\n ") {
			m.block("```text\n%s\n```", paragraph)
		} else {
			m.block("%s", plainText(paragraph))
		}
	}
	if c.Example != "" {
		m.block("```text%s\n```", strings.ReplaceAll("\n"+strings.TrimRight(c.Example, "\n"), "\n  ", "\n"))
	}
	var own []*documentedFlag
	takesShared := false
	for _, f := range flags {
		switch {
		case !slices.Contains(f.commands, name):
		case f.shared():
			takesShared = true
		default:
			own = append(own, f)
		}
	}
	writeFlagTables(m, own, "%s:", false)
	if takesShared {
		m.block("See also the [shared flags](#shared-flags).")
	}
}

// A documentedFlag is a flag that has the same name and help text in all of its commands.
type documentedFlag struct {
	syntax, usage, group string
	commands, defaults   []string // parallel
}

func (f *documentedFlag) shared() bool { return len(f.commands) > 2 }

// defaultText is the first command's default, followed by those that differ from it.
func (f *documentedFlag) defaultText() string {
	var parts []string
	for i, value := range f.defaults {
		switch {
		case i == 0 && value != "":
			parts = append(parts, codeSpan(value))
		case value != f.defaults[0]:
			parts = append(parts, f.commands[i]+": "+cmp.Or(codeSpan(value), "none"))
		}
	}
	return strings.Join(parts, "; ")
}

func collectFlags(commands []*cobra.Command) (flags []*documentedFlag) {
	for _, c := range commands {
		c.LocalFlags().VisitAll(func(f *pflag.Flag) {
			if f.Hidden || f.Name == "help" {
				return
			}
			kind, usage := pflag.UnquoteUsage(f)
			syntax := strings.TrimSpace("--" + f.Name + " " + kind)
			if f.Shorthand != "" {
				syntax = "-" + f.Shorthand + ", " + syntax
			}
			i := slices.IndexFunc(flags, func(d *documentedFlag) bool { return d.syntax == syntax && d.usage == usage })
			if i < 0 {
				group := cmp.Or(strings.Join(f.Annotations["group"], " "), "Flags")
				i, flags = len(flags), append(flags, &documentedFlag{syntax: syntax, usage: usage, group: group})
			}
			value := f.DefValue
			if slices.Contains([]string{"0", "0s", "false", "[]"}, value) {
				value = ""
			}
			d := flags[i]
			d.commands, d.defaults = append(d.commands, commandName(c)), append(d.defaults, value)
		})
	}
	return flags
}

// writeFlagTables writes one table for each flag group, or a single one if there are few flags.
// Tables of shared flags also name the commands.
func writeFlagTables(m *markdown, flags []*documentedFlag, heading string, shared bool) {
	var groups []string
	rows := map[string][][]string{}
	const mostUngrouped = 12
	slices.SortStableFunc(flags, func(a, b *documentedFlag) int {
		return cmp.Or(slices.Index(command.FlagHeadings, a.group)-slices.Index(command.FlagHeadings, b.group), cmp.Compare(a.syntax, b.syntax))
	})
	for _, f := range flags {
		group := f.group
		if len(flags) <= mostUngrouped {
			group = ""
		}
		if rows[group] == nil {
			groups, rows[group] = append(groups, group), [][]string{{"Flag", "Default", "Description", "Commands"}}
		}
		rows[group] = append(rows[group], []string{codeSpan(f.syntax), f.defaultText(), plainText(f.usage), strings.Join(f.commands, ", ")})
	}
	for _, group := range groups {
		if len(groups) > 1 {
			m.block(heading, group)
		}
		for i := 0; !shared && i < len(rows[group]); i++ {
			rows[group][i] = rows[group][i][:3]
		}
		m.table(rows[group])
	}
}

func root() *cobra.Command {
	return command.RootOf(command.Command{Name: "rashomon", Targets: targets.All, Commands: []*cobra.Command{textbook.Command(targets.All)}})
}
