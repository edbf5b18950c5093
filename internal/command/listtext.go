package command

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/worker/catalog"
	"github.com/rashomon-io/rashomon/targets/fromfile"
)

const targetFileSummary = "a custom system, in any language: " + pages + "any-language.md"

func (l listing) printOverview(out io.Writer) {
	fmt.Fprintln(out, "Targets:")
	for _, target := range l.Targets {
		printListLine(out, "  %-10s %s", target.Name, target.Description)
		if target.Needs != "" {
			printListLine(out, "  %-10s needs %s", "", target.Needs)
		}
		examples := xslices.Map(target.Options, func(option catalog.Option) string { return target.Name + ":" + option.Text })
		printWrappedWords(out, strings.Repeat(" ", 13), examples)
	}
	printListLine(out, "  %-10s %s", "FILE.yaml", targetFileSummary)

	names := xslices.Map(l.Workloads, func(workload catalog.Workload) string { return workload.Name })
	fmt.Fprintf(out, "\nWorkloads (--workload):\n  %s\n\n", strings.Join(names, ", "))
	l.printServed(out)

	fmt.Fprintln(out, "\nFaults (--nemesis):")
	l.printFamilies(out)

	fmt.Fprintln(out, "\nWorlds (--world):")
	for _, world := range l.Worlds {
		printListLine(out, "  %-10s %s", world.Name, world.Description)
	}
	fmt.Fprintf(out, "\nFor details, run \"%s list targets\", or list workloads, faults, worlds or anomalies.\n", l.command)
}

func (l listing) printTargets(out io.Writer) {
	for _, target := range l.Targets {
		printListLine(out, "%-10s %s", target.Name, target.Description)
		if target.Needs != "" {
			fmt.Fprintf(out, "  Needs %s.\n", target.Needs)
		}
		if len(target.Workloads) > 0 {
			fmt.Fprintln(out, "  Workloads:")
			printWrappedWords(out, "    ", target.Workloads)
		}
		printTargetOptions(out, "Options", target.Name, target.Options)
		printTargetOptions(out, "Planted bugs", target.Name, target.Bugs)
		fmt.Fprintln(out)
	}
	printListLine(out, "%-10s %s\n  Keys:", "FILE.yaml", targetFileSummary)
	for name, meaning := range fromfile.Fields() {
		printListLine(out, "    %-12s %s", name, meaning)
	}
}

func printTargetOptions(out io.Writer, heading, target string, options []catalog.Option) {
	if len(options) == 0 {
		return
	}
	rows := xslices.Map(options, func(option catalog.Option) []string { return []string{target + ":" + option.Text, option.Description} })
	fmt.Fprintf(out, "  %s:\n", heading)
	printListColumns(out, "    ", rows)
}

func (l listing) printWorkloads(out io.Writer) {
	for _, workload := range l.Workloads {
		if workload.Description == "" {
			printListLine(out, "%-14s a custom workload", workload.Name)
			continue
		}
		printListLine(out, "%-14s %s", workload.Name, workload.Description)
		printListLine(out, "%-14s detects %s", "", workload.Detects)
	}
	fmt.Fprintln(out)
	l.printServed(out)
}

func (l listing) printServed(out io.Writer) {
	if len(l.Targets) == 0 {
		return
	}
	printListColumns(out, "  ", l.servedRows())
	if slices.ContainsFunc(l.Targets, func(t listedTarget) bool { return len(t.UnknownWorkloads) > 0 }) {
		fmt.Fprintln(out, "  ?: unknown until a trial runs, because the client needs a running cluster")
	}
}

// servedRows is the table of which target supports which workload, with its header. A client
// that supports one transaction workload supports them all, so those share a column.
func (l listing) servedRows() [][]string {
	header := []string{"served by"}
	var columns []string
	for _, workload := range l.Workloads {
		title := workload.Name
		if slices.Contains(l.transactional, title) {
			title = checker.Transactions.String()
		}
		if !slices.Contains(header, title) {
			header, columns = append(header, title), append(columns, workload.Name)
		}
	}
	rows := [][]string{header}
	for _, target := range l.Targets {
		row := []string{target.Name}
		for _, workload := range columns {
			switch {
			case slices.Contains(target.Workloads, workload):
				row = append(row, "yes")
			case slices.Contains(target.UnknownWorkloads, workload):
				row = append(row, "?")
			default:
				row = append(row, "–")
			}
		}
		rows = append(rows, row)
	}
	return rows
}

func (l listing) printFamilies(out io.Writer) {
	for _, family := range l.Faults.Families {
		printListLine(out, "  %-10s %s", family.Name, family.Description)
	}
}

func (l listing) printFaults(out io.Writer) {
	fmt.Fprintln(out, "Faults (join them with commas in --nemesis):")
	l.printFamilies(out)

	fmt.Fprintf(out, "\nSupport by world (\"%s doctor\" checks this machine):\n", l.command)
	names := xslices.Map(l.Worlds, func(world catalog.World) string { return world.Name })
	rows := [][]string{append([]string{"fault"}, names...)}
	var notes catalog.Footnotes
	for _, word := range l.Faults.SupportRows() {
		rows = append(rows, append([]string{word.Name}, notes.Cells(word)...))
	}
	printListColumns(out, "  ", rows)
	for i, note := range notes {
		fmt.Fprintf(out, "  (%d) needs %s\n", i+1, note)
	}

	fmt.Fprintln(out, "\nA fault without a variant chooses one at random; two out of three hit the leader.")
	for _, group := range l.Faults.VariantGroups() {
		fmt.Fprintf(out, "\nVariants of %s:\n", strings.Join(group.Families, ", "))
		printFaultWords(out, group.Variants)
	}
	fmt.Fprintln(out, "\nGeneral syntax:")
	printFaultWords(out, l.Faults.Syntax)
}

func printFaultWords(out io.Writer, words []catalog.Word) {
	for _, word := range words {
		printListLine(out, "  %-30s %s", word.Name, word.Description)
	}
}

func (l listing) printWorlds(out io.Writer) {
	for _, world := range l.Worlds {
		printListLine(out, "%-11s %s", world.Name, world.Description)
		printListLine(out, "%-11s needs %s", "", world.Needs)
	}
	fmt.Fprintf(out, "\nRun \"%[1]s list faults\" for the faults of each world, and \"%[1]s doctor\" to check this machine.\n", l.command)
	fmt.Fprintf(out, "To test an existing cluster, see %sreference/worlds.md#an-existing-cluster\n", pages)
}

func (l listing) printAnomalies(out io.Writer) {
	for i, anomaly := range l.Anomalies {
		if i == 0 {
			fmt.Fprintf(out, "%s:\n", anomaly.Group)
		} else if anomaly.Group != l.Anomalies[i-1].Group {
			fmt.Fprintf(out, "\n%s:\n", anomaly.Group)
		}
		printListLine(out, "  %-29s %s", anomaly.Name, anomaly.Description)
	}
}

// printListLine prints a line without the padding that an empty last column leaves.
func printListLine(out io.Writer, format string, args ...any) {
	fmt.Fprintln(out, strings.TrimRight(fmt.Sprintf(format, args...), " "))
}

// printListColumns prints rows in aligned columns.
func printListColumns(out io.Writer, indent string, rows [][]string) {
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	for _, row := range rows {
		fmt.Fprintln(table, indent+strings.TrimRight(strings.Join(row, "\t"), "\t"))
	}
	table.Flush()
}

// printWrappedWords prints words, two spaces apart, in indented lines of about 100 columns.
func printWrappedWords(out io.Writer, indent string, words []string) {
	const width = 100
	for len(words) > 0 {
		line := indent + words[0]
		for words = words[1:]; len(words) > 0 && len(line)+2+len(words[0]) <= width; words = words[1:] {
			line += "  " + words[0]
		}
		fmt.Fprintln(out, line)
	}
}
