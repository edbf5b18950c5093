package command

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/results/summary"
)

const differsLabel = "differs"

// differences lists how a result differs from the one that is stored in dir, the most important first. It ignores wording, the
// choice of witnesses, and figures that the stored result does not have.
func differences(dir string, result checker.Result) []string {
	text, err := os.ReadFile(filepath.Join(dir, history.ResultFile))
	if err != nil {
		return nil // An interrupted run has no result.
	}
	var stored checker.Result
	if err := json.Unmarshal(text, &stored); err != nil {
		return []string{history.ResultFile + " cannot be read"}
	}
	var all []string
	if before, now := summary.Verdict(stored.AsClaimed), summary.Verdict(result.AsClaimed); before != now {
		all = append(all, fmt.Sprintf("the verdict was %s and is %s", before, now))
	}
	all = append(all, anomalyDifferences(stored, result)...)
	encoded, _ := json.Marshal(result) // A result that cannot be encoded has none of the figures.
	return append(all, figuresOf(text).differences(figuresOf(encoded))...)
}

// anomalyDifferences names the anomalies that only one of the results has.
func anomalyDifferences(stored, result checker.Result) (all []string) {
	names := func(r checker.Result) (names []string) {
		for _, violation := range r.Violations {
			names = append(names, string(violation.Anomaly))
		}
		return xslices.Distinct(names)
	}
	before, now := names(stored), names(result)
	for _, name := range now {
		if !slices.Contains(before, name) {
			all = append(all, name+" is new")
		}
	}
	for _, name := range before {
		if !slices.Contains(now, name) {
			all = append(all, name+" is gone")
		}
	}
	return all
}

// figures are the numbers and verdicts of a result, by their paths in result.json.
type figures map[string]string

var (
	// ignoredFields describe the check instead of the run, or are compared in another way.
	ignoredFields = []string{"version", "took_ns", "decisions", "violations", "caveats"}
	verdictFields = []string{"verdict", "status", "reach"}
	// nameFields identify an element of a list.
	nameFields = []string{"name", "guarantee"}
)

func figuresOf(text []byte) figures {
	var result map[string]any
	_ = json.Unmarshal(text, &result) // It then has no figures.
	for _, field := range ignoredFields {
		delete(result, field)
	}
	found := figures{}
	for field, value := range result {
		found.add(field, value)
	}
	return found
}

func (f figures) add(path string, value any) {
	switch value := value.(type) {
	case float64:
		f[path] = formatFigure(path, value)
	case string:
		if slices.Contains(verdictFields, path[strings.LastIndex(path, ".")+1:]) {
			f[path] = value
		}
	case map[string]any:
		for field, inner := range value {
			f.add(path+"."+field, inner)
		}
	case []any:
		for i, element := range value {
			f.add(path+"["+nameOfElement(element, i)+"]", element)
		}
	}
}

func nameOfElement(element any, index int) string {
	object, _ := element.(map[string]any)
	for _, field := range nameFields {
		if name, ok := object[field].(string); ok {
			return name
		}
	}
	return strconv.Itoa(index)
}

func formatFigure(path string, value float64) string {
	switch {
	case !strings.Contains(path, "_ns") || value == 0:
		return strconv.FormatFloat(value, 'g', 10, 64)
	case value < 0:
		return "unmeasured"
	}
	return time.Duration(value).Round(time.Microsecond).String()
}

// differences describes the figures that have other values now.
func (f figures) differences(now figures) (all []string) {
	for _, path := range slices.Sorted(maps.Keys(f)) {
		value, found := now[path]
		switch {
		case found && value != f[path]:
			all = append(all, fmt.Sprintf("%s was %s and is %s", path, f[path], value))
		case !found && f[path] != "0": // A result leaves out some zeros.
			all = append(all, fmt.Sprintf("%s was %s and is gone", path, f[path]))
		}
	}
	return all
}

// differencesRow returns the row that names the first differences, if there are any.
func differencesRow(all []string) []summary.Row {
	const shown = 3
	if len(all) == 0 {
		return nil
	}
	text := "from the stored result, which is unchanged: " + strings.Join(plural.Abridge(all, shown), "; ")
	return []summary.Row{{Label: differsLabel, Text: text}}
}

// withDiffering returns the rows of a summary of several runs, after one that names the runs whose stored results differ.
func withDiffering(rows []summary.Row, paths []string, briefs []summary.Summary) []summary.Row {
	isDifference := func(row summary.Row) bool { return row.Label == differsLabel }
	var differing []string
	for i, brief := range briefs {
		if slices.ContainsFunc(brief.Kept, isDifference) {
			differing = append(differing, fmt.Sprintf("%s (now %s)", paths[i], brief.Verdict))
		}
	}
	if len(differing) == 0 {
		return rows
	}
	row := summary.Row{Label: differsLabel, Text: "from the stored results of " + strings.Join(differing, ", ") + "; -v says how"}
	return slices.Insert(slices.DeleteFunc(slices.Clone(rows), isDifference), 0, row)
}
