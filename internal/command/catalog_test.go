package command

import (
	"encoding/json"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/attach"
	"github.com/rashomon-io/rashomon/harness/cluster/kubernetes"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/internal/worker/catalog"
	"github.com/rashomon-io/rashomon/internal/worlds"
	"github.com/rashomon-io/rashomon/nemesis"
	"github.com/rashomon-io/rashomon/targets"
	"github.com/rashomon-io/rashomon/workloads"
)

// FlagHeadings gives TestReference the order of the flag groups.
var FlagHeadings = headings

// ServedRows gives TestReference the table of built-in targets and their workloads.
func ServedRows(t *testing.T) [][]string {
	all, err := rashomon.listing(t.Context(), true)
	if err != nil {
		t.Fatal(err)
	}
	return all.servedRows()
}

func TestCatalogDescribesWorkloadsAndAnomalies(t *testing.T) {
	for _, workload := range workloads.All() {
		if w := catalog.WorkloadOf(workload.Name()); w.Description == "" || w.Detects == "" {
			t.Errorf("workload %s has no description in internal/analysis/workloadtable", w.Name)
		}
	}
	var groups []string
	for _, anomaly := range catalog.Anomalies() {
		if anomaly.Description == "" {
			t.Errorf("anomaly %q has no description in internal/worker/catalog/anomalies.go", anomaly.Name)
		}
		groups = append(groups, anomaly.Group)
	}
	groups = slices.Compact(groups)
	if distinct := slices.Compact(slices.Sorted(slices.Values(groups))); len(distinct) != len(groups) {
		t.Errorf("the anomalies of a group are not adjacent in anomaly.All: %q", groups)
	}
}

func TestCatalogDescribesFaults(t *testing.T) {
	faults, err := catalog.FaultsOf()
	if err != nil {
		t.Fatal(err)
	}
	words := slices.Clone(faults.Syntax)
	for _, family := range faults.Families {
		if len(family.Variants) == 0 {
			t.Errorf("family %s has no variants", family.Name)
		}
		words = append(append(words, family.Word), family.Variants...)
	}
	for _, word := range words {
		if word.Description == "" {
			t.Errorf("fault %s has no description in package nemesis", word.Name)
		}
	}
	if want := len(nemesis.List()); len(words) != want {
		t.Errorf("the catalog has %d words, want %d", len(words), want)
	}
	want := history.Families[len(history.Families)-1].Name
	if last := faults.Families[len(faults.Families)-1].Name; last != want {
		t.Errorf("the last family is %s, want %s", last, want)
	}
}

func TestCatalogDescribesOptionsAndBugs(t *testing.T) {
	// Package names differ from target names in these cases.
	dirs := map[string]string{"raft-redis": "raftredis", "2pc": "twopc", "3pc": "threepc"}
	for _, system := range targets.All {
		target := catalog.TargetOf(system)
		if target.Description == "" {
			t.Errorf("target %s has no About", system.Name)
		}
		described := map[string]bool{} // both "key" and "key=value"
		for _, option := range slices.Concat(target.Options, target.Bugs) {
			if option.Description == "" {
				t.Errorf("%s:%s has no description in internal/worker/catalog/targets.go", system.Name, option.Text)
			}
			if _, err := targets.Parse(system.Name + ":" + option.Text); err != nil {
				t.Errorf("%s:%s is described but not accepted: %v", system.Name, option.Text, err)
			}
			for part := range strings.SplitSeq(option.Text, ",") {
				key, _, _ := strings.Cut(part, "=")
				described[key], described[part] = true, true
			}
		}
		dir := system.Name
		if other, differs := dirs[dir]; differs {
			dir = other
		}
		keys, bugs := declaredOptions(t, filepath.Join("../../targets", dir))
		if len(bugs) != len(target.Bugs) || (len(keys) == 0) != (len(target.Options) == 0) {
			t.Errorf("%s declares the options %q and the bugs %q, but is described as %+v", system.Name, keys, bugs, target)
		}
		for _, option := range slices.Concat(keys, bugs) {
			if !described[option] {
				t.Errorf("%s:%s has no description in internal/worker/catalog/targets.go", system.Name, option)
			}
		}
	}
}

// declaredOptions reads a target's source. It returns the keys that are passed to package
// options, and "bug=VALUE" for each constant of type Bug.
func declaredOptions(t *testing.T, dir string) (keys, bugs []string) {
	paths, _ := filepath.Glob(filepath.Join(dir, "*.go"))
	if len(paths) == 0 {
		t.Fatalf("%s has no Go files", dir)
	}
	is := func(e ast.Expr, name string) bool { id, ok := e.(*ast.Ident); return ok && id.Name == name }
	literals := func(prefix string, list []ast.Expr) (texts []string) {
		for _, e := range list {
			if literal, ok := e.(*ast.BasicLit); ok && literal.Kind == token.STRING {
				text, _ := strconv.Unquote(literal.Value)
				texts = append(texts, prefix+text)
			}
		}
		return texts
	}
	for _, path := range paths {
		if strings.HasSuffix(path, "_test.go") {
			continue
		}
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, 0)
		if err != nil {
			t.Fatal(err)
		}
		for node := range ast.Preorder(file) {
			switch node := node.(type) {
			case *ast.ValueSpec:
				if is(node.Type, "Bug") {
					bugs = append(bugs, literals("bug=", node.Values)...)
				}
			case *ast.CallExpr:
				function, ok := node.Fun.(*ast.SelectorExpr)
				switch {
				case !ok || !is(function.X, "options") || len(node.Args) == 0:
				case function.Sel.Name == "Image" || function.Sel.Name == "Isolation":
					keys = append(keys, strings.ToLower(function.Sel.Name))
				default:
					keys = append(keys, literals("", node.Args[:1])...)
				}
			}
		}
	}
	return keys, bugs
}

func TestCatalogKeepsCustomTargetsApart(t *testing.T) {
	target := catalog.TargetOf(harness.System{Name: "raft", About: "my own Raft", Options: []string{"reads=local"}})
	if want := []catalog.Option{{Text: "reads=local"}}; len(target.Bugs) > 0 || !slices.Equal(target.Options, want) {
		t.Errorf("a custom target named raft is described as %+v", target)
	}
}

// The catalog declares what each world can inject. This test compares that with what the
// worlds answer, on a machine that has neither Docker nor Kubernetes.
func TestCatalogMatchesWorlds(t *testing.T) {
	testtier.RealTime(t, "tries every world")
	t.Setenv(kubernetes.Image, "")
	nowhere := t.TempDir()
	doctor := exec.CommandContext(t.Context(), os.Args[0], "doctor", "--quick", "--json")
	doctor.Env = append(os.Environ(), "RASHOMON_TEST_COMMAND=yes",
		"DOCKER_HOST=unix://"+filepath.Join(nowhere, "d"), "KUBECONFIG="+filepath.Join(nowhere, "k"))
	text, err := doctor.Output()
	if err != nil {
		t.Fatal(err)
	}
	var diagnoses []worldDiagnosis
	if err := json.Unmarshal(text, &diagnoses); err != nil {
		t.Fatal(err)
	}
	command := []string{"true"}
	attached, err := diagnoseWorld(t.Context(), attach.World(attach.Cluster{Kill: command, Stop: command, Pause: command, Cut: command}), t.Output())
	if err != nil {
		t.Fatal(err)
	}
	diagnoses = append(diagnoses, attached)
	if len(diagnoses) != len(catalog.Worlds) {
		t.Fatalf("there are %d worlds, and the catalog has %d", len(diagnoses), len(catalog.Worlds))
	}
	for i, world := range catalog.Worlds {
		diagnosis := diagnoses[i]
		if diagnosis.World != world.Name || len(diagnosis.Faults) != len(worlds.Faults) {
			t.Fatalf("got %+v, want every fault of world %s", diagnosis, world.Name)
		}
		// A world that cannot start gives the same reason for every fault that it would have
		// tried, including kill. Any other reason is a fault that it never supports.
		unavailable := diagnosis.Faults[slices.Index(worlds.Faults, cluster.KillFault)].Reason
		for _, answer := range diagnosis.Faults {
			if world.Name == "kubernetes" { // It repeats its first failure for every fault, so ask a new one.
				answer.Reason = fmt.Sprint(kubernetes.World().Supports(t.Context(), answer.Fault))
			}
			declared := world.Supports(answer.Fault)
			dependsOnMachine := declared.Condition != "" && unavailable == "" && world.Name != attached.World
			if possible := answer.Reason == unavailable; possible != declared.Supported && !dependsOnMachine {
				t.Errorf("world %s: the catalog says %+v, but the world says %+v", world.Name, declared, answer)
			}
		}
	}
}
