package fromfile

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/process"
	"github.com/rashomon-io/rashomon/internal/build/gobuild"
	"github.com/rashomon-io/rashomon/internal/examine"
	"github.com/rashomon-io/rashomon/internal/node/worldrules"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/workloads"
)

// writeGoFile writes a target file, with a name and a client unless the text has one.
func writeGoFile(t *testing.T, text string) string {
	t.Helper()
	if !strings.Contains(text, "client:") {
		text += "\nclient: {read: {http: GET /}, write: {http: PUT /}}"
	}
	path := filepath.Join(t.TempDir(), "store.yaml")
	if err := os.WriteFile(path, []byte("name: store\n"+text), 0o644); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestGoNodePrograms(t *testing.T) {
	path := writeGoFile(t, `
go: '{{if eq .Role "meta"}}./cmd/meta{{else if eq .Role "data"}}example.com/data@v{{.Options.version}}{{end}}'
args: ["{{.Node}}", '{{if eq .Node "n2"}}--join{{end}}', "", 3, true]
build-flags: ['{{if eq .Role "meta"}}-tags=meta{{end}}']
environment: {A: b}
options: {version: [1.0.0, 1.1.0]}`)
	dir := filepath.Dir(path)
	target, err := Target(path + ":upgrade=1.1.0")
	if err != nil {
		t.Fatal(err)
	}
	at := func(program func(cluster.Place) cluster.Program, node cluster.Node) (cluster.Program, error) {
		return cluster.Spec{Program: program}.ProgramAt(cluster.Place{World: "sim", Node: node, Roles: map[cluster.Node]string{"n1": "meta", "n2": "data"}})
	}
	meta, err := at(target.Program, "n1")
	if err != nil || meta.Package != filepath.Join(dir, "cmd/meta") || meta.Path != "" || meta.Container.Only || !slices.Equal(meta.Env, []string{"A=b"}) ||
		!slices.Equal(meta.Args, []string{"n1", "", "3", "true"}) || !slices.Equal(meta.BuildFlags, []string{"-C", dir, "-tags=meta"}) {
		t.Errorf("n1 runs %+v, %v", meta, err)
	}
	data, err := at(target.Upgrade.Program, "n2")
	if err != nil || data.Package != "example.com/data@v1.1.0" || !slices.Equal(data.Args, []string{"n2", "--join", "", "3", "true"}) || len(data.BuildFlags) != 2 {
		t.Errorf("the upgraded n2 runs %+v, %v", data, err)
	}
	if _, err := at(target.Program, "n3"); err == nil || !strings.Contains(err.Error(), "store.yaml:3:5: go: the template expands to nothing for n3") {
		t.Errorf("a node without a package: %v", err)
	}
}

func TestDowngrade(t *testing.T) {
	const versioned = "go: example.com/store@v{{.Options.version}}\noptions: {version: [1.0.0, 1.1.0]}\n"
	for text, final := range map[string]bool{versioned: false, versioned + "downgrade: true": false, versioned + "downgrade: false": true} {
		if target, err := Target(writeGoFile(t, text) + ":upgrade=1.1.0"); err != nil || target.Upgrade.Final != final {
			t.Errorf("%q: got %+v, %v", text, target.Upgrade, err)
		}
	}
	if _, err := Target(writeGoFile(t, "go: .\ndowngrade: false")); err == nil || !strings.Contains(err.Error(), "option named version") {
		t.Errorf("without versions: %v", err)
	}
}

func TestGoClientCommand(t *testing.T) {
	f, err := read(writeGoFile(t, `
go: .
options: {v: [v1.0.0, v2.0.0]}
settings: {batch: [8, 1]}
client: {go: "example.com/ctl@{{.Options.v}}", args: ["{{.Settings.batch}}", "{{if false}}-v{{end}}", 1.10], build-flags: ["-tags={{.Options.v}}"]}`))
	if err != nil {
		t.Fatal(err)
	}
	command, err := f.clientCommand(f.chosen, map[string]string{"batch": "1"})
	if err != nil {
		t.Fatal(err)
	}
	if got := f.clientPackage.with(command); got.Package != "example.com/ctl@v1.0.0" || !slices.Equal(got.Args, []string{"1", "1.10"}) || got.BuildFlags[2] != "-tags=v1.0.0" {
		t.Errorf("the client runs %+v", got)
	}
}

func TestGoKeyErrors(t *testing.T) {
	for _, test := range []struct{ file, world, want string }{
		{"program: [s]\nargs: [a]", "", "args: applies only to go"},
		{"program: [s]\nbuild-flags: [-v]", "", "build-flags: applies only to go"},
		{"program: [s]\ngo: .", "", "go: cannot be combined"},
		{"image: s\ngo: .", "", "go: cannot be combined"},
		{`go: ""`, "", "go: want a main package"},
		{"go: .\nargs: ['{{.Nod}}']", "", "Nod"},
		{"go: .\nclient: {go: ''}", "", "client: go: want a main package"},
		{"go: .\nclient: {go: ., read: {http: GET /}}", "", `"read"`},
		{"go: .\nready: {run: [a], args: [b]}", "", "apply only to a go step"},
		{"go: .\nready: {run: [a], go: .}", "", "exactly one of"},
		{"go: .\nready: {go: ., args: ['{{.Nod}}']}", "", "Nod"},
		{"go: .", "kubernetes", "cannot run in a pod"},
		{"go: .\nargs: ['{{.IP}}']", "process", "uses .IP"},
	} {
		if err := Fits(writeGoFile(t, test.file), test.world); err == nil || !strings.Contains(err.Error(), test.want) {
			t.Errorf("%q in world %q: got %v, want %q", test.file, test.world, err, test.want)
		}
	}
}

func TestGoDefaultWorld(t *testing.T) {
	simulated, withAddresses := "sim", "sim"
	if !worldrules.Host.SimulatesPackages() {
		simulated, withAddresses = "", "netns"
	}
	for file, want := range map[string]string{
		"go: .":                                           simulated,
		"go: .\nclient: {go: ./c}":                        simulated,
		"go: .\nport: 80\nargs: ['{{.IP}}']":              withAddresses,
		"go: .\ntrial: {world: process}":                  "process",
		"go: .\nprepare: {run: [a]}\ntrial: {world: sim}": "sim",
		"image: store\ntrial: {world: sim}":               "sim",
		"go: .\ntrial: {world: sim}":                      "sim",
		"go: .\nready: {run: [a]}":                        "",
		"go: .\nport: 80\nclient: [a]":                    "netns",
	} {
		target, err := Target(writeGoFile(t, file))
		if err != nil {
			t.Fatal(err)
		}
		got := ""
		if target.World != nil {
			got = target.World.Name()
		}
		if got != want || target.WorldReason == "" {
			t.Errorf("%q: got world %q because %q, want %q and a reason", file, got, target.WorldReason, want)
		}
	}
}

func TestGoPackagesRunAsProcesses(t *testing.T) {
	testtier.Full(t, "builds a server")
	target, err := Target("testdata/goclient.yaml")
	if err != nil {
		t.Fatal(err)
	}
	found, err := examine.Target(t.Context(), harness.Trial{Target: target, World: process.World(), Nodes: 3, Timeout: 5 * time.Second, Dir: t.TempDir()},
		[]harness.Sampler{workloads.Register{}})
	if err != nil {
		t.Fatal(err)
	}
	if look := found.Looks[0]; !look.Works() || look.Result.AsClaimed == checker.NotAsClaimed || found.Return == 0 {
		t.Errorf("got %+v", found)
	}
}

func TestBrokenPackageFailsBeforeAnyNodeStarts(t *testing.T) {
	testtier.Full(t, "builds a server")
	store, err := filepath.Abs("../../examples/files/gostore")
	if err != nil {
		t.Fatal(err)
	}
	for _, file := range []string{
		"go: '{{if eq .Options.version \"1\"}}" + store + "{{else}}./missing{{end}}'",
		"go: " + store + "\nfaults: {f: {inject: {go: ./missing}}}",
	} {
		target, err := Target(writeGoFile(t, file+"\noptions: {version: [1, 2]}") + ":upgrade=2")
		if err != nil {
			t.Fatal(err)
		}
		_, _, err = harness.Run(t.Context(), harness.Trial{Target: target, World: process.World(), Workload: workloads.Register{}, Dir: t.TempDir()})
		if built, ok := errors.AsType[*gobuild.Error](err); !ok || filepath.Base(built.Package) != "missing" {
			t.Errorf("%q: got %v", file, err)
		}
	}
}
