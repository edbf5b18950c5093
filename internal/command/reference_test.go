package command_test

import (
	"flag"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/rashomon-io/rashomon/internal/command"
	"github.com/rashomon-io/rashomon/internal/worker/catalog"
	"github.com/rashomon-io/rashomon/targets"
	"github.com/rashomon-io/rashomon/workloads"
)

var updateReference = flag.Bool("update", false, "regenerate the tables in the reference pages")

// referencePages maps each page in docs/reference to its generated sections.
var referencePages = map[string]map[string]func(*testing.T, *markdown){
	"cli.md":         {"commands": writeCommands},
	"faults.md":      {"faults": writeFaults, "fault support": writeFaultSupport, "fault variants": writeFaultVariants},
	"workloads.md":   {"workloads": writeWorkloads, "workloads by target": writeWorkloadsByTarget},
	"guarantees.md":  {"anomalies": writeAnomalies},
	"targets.md":     {"targets": writeTargets, "options": writeOptions, "planted bugs": writePlantedBugs},
	"target-file.md": {"keys": writeTargetKeys, "step keys": writeStepKeys},
	"worlds.md":      {"worlds": writeWorlds},
}

func TestReference(t *testing.T) {
	for page, sections := range referencePages {
		t.Run(page, func(t *testing.T) {
			path := filepath.Join("../../docs/reference", page)
			old := read(t, path)
			if got := strings.Count(old, "<!-- generated: "); got != len(sections) {
				t.Fatalf("the page has %d generated sections, want %d", got, len(sections))
			}
			text := old
			for name, generate := range sections {
				begin, end := "<!-- generated: "+name+" -->\n", "<!-- end generated -->\n"
				before, rest, hasBegin := strings.Cut(text, begin)
				_, after, hasEnd := strings.Cut(rest, end)
				if !hasBegin || !hasEnd {
					t.Fatalf("the page has no section between %q and %q", begin, end)
				}
				var section markdown
				generate(t, &section)
				text = before + begin + "\n" + section.String() + end + after
			}
			if text == old {
				return
			}
			if !*updateReference {
				t.Fatalf("docs/reference/%s is out of date; run: go test ./internal/command -run TestReference -update\n%s", page, cmp.Diff(old, text))
			}
			write(t, path, text)
		})
	}
}

// markdown collects blocks, each followed by a blank line.
type markdown struct{ strings.Builder }

func (m *markdown) block(format string, args ...any) { fmt.Fprintf(m, format+"\n\n", args...) }

// table writes rows, of which the first is the header.
func (m *markdown) table(rows [][]string) {
	for i, row := range rows {
		fmt.Fprintf(m, "| %s |\n", strings.Join(mapStrings(row, escapePipes), " | "))
		if i == 0 {
			m.WriteString(strings.Repeat("|---", len(row)) + "|\n")
		}
	}
	m.WriteString("\n")
}

func escapePipes(cell string) string { return strings.ReplaceAll(cell, "|", `\|`) }

func codeSpan(text string) string {
	if text == "" {
		return ""
	}
	return "`" + text + "`"
}

func codeSpans(texts []string) string { return strings.Join(mapStrings(texts, codeSpan), ", ") }

// plainText escapes text that was written for a terminal.
var plainText = strings.NewReplacer(`\`, `\\`, "<", "&lt;", "*", `\*`, "[", `\[`).Replace

func mapStrings(texts []string, f func(string) string) (results []string) {
	for _, text := range texts {
		results = append(results, f(text))
	}
	return results
}

func builtinFaults(t *testing.T) catalog.Faults {
	faults, err := catalog.FaultsOf()
	if err != nil {
		t.Fatal(err)
	}
	return faults
}

func writeFaults(t *testing.T, m *markdown) {
	rows := [][]string{{"Fault", "Effect"}}
	for _, family := range builtinFaults(t).Families {
		rows = append(rows, []string{codeSpan(family.Name), plainText(family.Description)})
	}
	m.table(rows)
}

func writeFaultSupport(t *testing.T, m *markdown) {
	rows := [][]string{{"Fault"}}
	for _, world := range catalog.Worlds {
		rows[0] = append(rows[0], world.Name)
	}
	var notes catalog.Footnotes
	for _, word := range builtinFaults(t).SupportRows() {
		rows = append(rows, append([]string{codeSpan(word.Name)}, notes.Cells(word)...))
	}
	m.table(rows)
	for i, note := range notes {
		fmt.Fprintf(m, "%d. Needs %s.\n", i+1, plainText(note))
	}
	m.WriteString("\n")
}

func writeFaultVariants(t *testing.T, m *markdown) {
	table := func(caption string, words []catalog.Word) {
		rows := [][]string{{"Example", "Meaning"}}
		for _, word := range words {
			rows = append(rows, []string{codeSpan(word.Name), plainText(word.Description)})
		}
		m.block("%s:", caption)
		m.table(rows)
	}
	faults := builtinFaults(t)
	table("General syntax", faults.Syntax)
	for _, group := range faults.VariantGroups() {
		table("Variants of "+codeSpans(group.Families), group.Variants)
	}
}

func writeWorkloads(_ *testing.T, m *markdown) {
	rows := [][]string{{"Workload", "What each client does", "What it detects"}}
	for _, workload := range workloads.All() {
		w := catalog.WorkloadOf(workload.Name())
		rows = append(rows, []string{codeSpan(w.Name), plainText(w.Description), plainText(w.Detects)})
	}
	m.table(rows)
}

func writeWorkloadsByTarget(t *testing.T, m *markdown) {
	rows := command.ServedRows(t)
	for _, row := range rows {
		row[0] = codeSpan(row[0])
	}
	rows[0][0] = "Target"
	m.table(rows)
}

func writeAnomalies(_ *testing.T, m *markdown) {
	for rest := catalog.Anomalies(); len(rest) > 0; {
		group, rows := rest[0].Group, [][]string{{"Anomaly", "Meaning"}}
		for ; len(rest) > 0 && rest[0].Group == group; rest = rest[1:] {
			rows = append(rows, []string{codeSpan(string(rest[0].Name)), plainText(rest[0].Description)})
		}
		m.block("## %s", group)
		m.table(rows)
	}
}

func writeTargets(_ *testing.T, m *markdown) {
	rows := [][]string{{"Target", "Description", "Needs"}}
	for _, system := range targets.All {
		rows = append(rows, []string{codeSpan(system.Name), plainText(system.About), plainText(system.Needs)})
	}
	m.table(rows)
}

func writeOptions(_ *testing.T, m *markdown) {
	m.table(optionRows([]string{"Option", "Effect"}, func(target catalog.Target) []catalog.Option { return target.Options }))
}

func writePlantedBugs(_ *testing.T, m *markdown) {
	m.table(optionRows([]string{"Bug", "Description"}, func(target catalog.Target) []catalog.Option { return target.Bugs }))
}

func optionRows(header []string, of func(catalog.Target) []catalog.Option) [][]string {
	rows := [][]string{header}
	for _, system := range targets.All {
		for _, option := range of(catalog.TargetOf(system)) {
			rows = append(rows, []string{codeSpan(system.Name + ":" + option.Text), plainText(option.Description)})
		}
	}
	return rows
}

func writeWorlds(_ *testing.T, m *markdown) {
	rows := [][]string{{"World", "Where nodes run", "Needs"}}
	for _, world := range catalog.Worlds {
		rows = append(rows, []string{codeSpan(world.Name), plainText(world.Description), plainText(world.Needs)})
	}
	m.table(rows)
}
