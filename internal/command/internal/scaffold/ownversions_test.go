package scaffold

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/internal/build/rebuild"
	"github.com/rashomon-io/rashomon/internal/node/worldrules"
	"github.com/rashomon-io/rashomon/internal/testtier"
)

// oldServer compiles only with its own version of a module that Rashomon needs too. It exits if it
// was built with the go line of another module, which decides how loop variables are shared.
const oldServer = `package main

import (
	"io"
	"log"
	"net/http"
	"os"
	"sync"

	"github.com/anishathalye/porcupine"
)

func main() {
	var variables []*int
	for i := 0; i < 2; i++ {
		variables = append(variables, &i)
	}
	if variables[0] != variables[1] {
		log.Fatal("not built as Go 1.16")
	}
	var values sync.Map
	log.Fatal(http.ListenAndServe(os.Args[porcupine.ListenArgument], http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPut {
			if body, err := io.ReadAll(r.Body); err == nil {
				values.Store(r.URL.Path, body)
			}
		} else if value, found := values.Load(r.URL.Path); found {
			w.Write(value.([]byte))
		} else {
			http.NotFound(w, r)
		}
	})))
}
`

func TestSimulatedServerKeepsItsVersions(t *testing.T) {
	testtier.Nightly(t, "builds a user's module for the simulation")
	if !worldrules.Host.SimulatesPackages() {
		t.Skip("this platform cannot simulate packages")
	}
	checkServerKeepsItsVersions(t, "sim")
}

func TestRealServerKeepsItsVersions(t *testing.T) {
	testtier.RealTime(t, "builds a user's module, and runs its server")
	checkServerKeepsItsVersions(t, "process")
}

func checkServerKeepsItsVersions(t *testing.T, world string) {
	t.Parallel()
	const porcupine = "github.com/anishathalye/porcupine"
	const goMod = "module example.com/store\ngo 1.16\nrequire " + porcupine + " v0.1.0\nreplace " + porcupine + " => ./old\n"
	root := tree(t, map[string]string{
		".git":             "",
		"go.mod":           goMod,
		"main.go":          oldServer,
		"old/go.mod":       "module " + porcupine + "\ngo 1.16\n",
		"old/porcupine.go": "package porcupine\nconst ListenArgument = 4\n",
	})
	dir, _ := writeGo(t, root, "faulttest")
	test := contents(t, dir)[serverTest]
	for old, edited := range map[string]string{
		`t\.Skip\(.*`: "",
		`"testing"`:   `"testing"; "` + rebuild.Module + "/harness/cluster/" + world + `"`,
		`Nodes: .*`:   `Nodes: 1, Rate: 50, Duration: 1e9, Faults: "none", World: ` + world + ".World(),",
	} {
		test = regexp.MustCompile(old).ReplaceAllString(test, edited)
	}
	if err := os.WriteFile(filepath.Join(dir, serverTest), []byte(test), 0o666); err != nil {
		t.Fatal(err)
	}
	out := goIn(t, dir, "test", "-vet=off", "-v", "-run=^TestServer$")
	if !strings.Contains(out, "--- PASS: TestServer") {
		t.Errorf("the server has no verdict:\n%s", out)
	}
	if after := contents(t, root); after["go.mod"] != goMod || after["go.sum"] != "" {
		t.Errorf("go.mod is now\n%s\nand go.sum\n%s", after["go.mod"], after["go.sum"])
	}
}
