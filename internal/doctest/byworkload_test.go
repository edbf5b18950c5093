package doctest

import (
	"go/ast"
	"go/types"
	"path"
	"regexp"
	"slices"
	"testing"

	"github.com/rashomon-io/rashomon/internal/analysis/modeltable"
	"github.com/rashomon-io/rashomon/internal/analysis/workloadtable"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// workloadsAndModels may be compared only in their tables, and in the places that the exceptions name.
var workloadsAndModels = subject{
	names: slices.Concat(
		xslices.Map(workloadtable.All, func(w *workloadtable.Workload) string { return w.Name }),
		xslices.Map(modeltable.All, func(m *modeltable.Model) string { return m.Name }),
	),
	operand: regexp.MustCompile(`(?i)workload|model|\bname\b|\.Of\(\)`),
	rowType: regexp.MustCompile(`^(Model|Workload)$`),
	aliases: regexp.MustCompile(`^(checker\.(Lock|ReentrantLock|Bank|KV|Watch)|internal/analysis/driverrun\.(Workload|NoLoad))$`),
	types:   regexp.MustCompile(`^workloads\.(Register|Set|Counter|Queue|Lock|Bank|IDs|Log|AtomicCommit|Transactions|KV|Watch|Lease)$`),
	tables:  []string{"internal/analysis/modeltable", "internal/analysis/workloadtable"},
	exceptions: map[string]string{
		"workloads":                                           "has the implementations, and sets their fields from a workload file",
		"checker/named.go:Named":                              "maps the names of other tools to the implementations of the models",
		"internal/formats/jepsen":                             "translates the format that Jepsen has for each model",
		"internal/formats/load/load.go:parse":                 "knows which guarantee a workload of Jepsen is meant to test",
		"checker/internal/models/keyvalues/snapshots.go":      "is the checker of two models, and keeps their anomalies apart",
		"internal/search/mix/deletes.go:hasOwnMix":            "reads the settings of one workload, which are in its fields",
		"internal/worker/examine.go":                          "reads and changes such settings too",
		"internal/worker/worker.go:ChecksPacked":              "must exclude a user's type that embeds the workload, and so shares its row",
		"internal/analysis/driverrun/driverrun.go:IsUnloaded": "defines the name that the table uses",
		"targets/etcd/client.go:UsePayloads":                  "says what one client supports",
		"targets/lww/lww.go:claim":                            "says what one system claims for each workload",
	},
}

func TestOnlyTablesKnowWorkloadsByName(t *testing.T) { workloadsAndModels.check(t, readSources(t)) }

// A model that spells out its name may have no row, and would silently be taken for a user's.
func TestEveryModelHasARow(t *testing.T) {
	named := 0
	for _, src := range readSources(t) {
		if path.Dir(src.name) != "checker" {
			continue
		}
		ast.Inspect(src.file, func(node ast.Node) bool {
			literal, ok := node.(*ast.CompositeLit)
			if !ok || literal.Type == nil || types.ExprString(literal.Type) != "Model" {
				return true
			}
			for _, element := range literal.Elts {
				field := element.(*ast.KeyValueExpr)
				if types.ExprString(field.Key) != "name" {
					continue
				}
				named++
				if _, spelled := field.Value.(*ast.BasicLit); spelled {
					t.Errorf("%s: the model %s must take its name from a row of package modeltable", src.name, types.ExprString(field.Value))
				}
			}
			return true
		})
	}
	if named == 0 {
		t.Error("package checker has no models")
	}
}
