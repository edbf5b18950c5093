package scaffold

import (
	"cmp"
	"go/build"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/internal/base/lazy"
	"github.com/rashomon-io/rashomon/internal/base/project"
	"github.com/rashomon-io/rashomon/internal/build/gobuild"
)

// Patterns of a directory's name, in lower case.
var (
	serverName  = lazy.Regexp(`server|srv|daemon|node`)
	toolName    = lazy.Regexp(`bench|stress|tester|fuzz|chaos|jepsen|ycsb|client|migrat|load[-_]?(test|gen)|(cli|ctl|perf|tools?|dump)$|(^|[-_])(load|loader|workload|perf|tests?|e2e|gen|generate|scripts?|hack)($|[-_])`)
	exampleName = lazy.Regexp(`example|demo|sample|contrib|proxy|gateway|dashboard`)
)

// Patterns of Go source.
var (
	listenCall = lazy.Regexp(`\.(Listen(TCP|AndServe\w*)?|Serve(TLS)?)\(`)
	nodeFlag   = flagNamed(`listen|bind|peer|join|raft|bootstrap|advertise|data-?dir`)
	loadFlag   = flagNamed(`concurren|clients|workers|requests|duration|qps|rps|ops|ratio\b`)
)

// flagNamed matches the definition of a flag whose name has a word that begins in one of these ways.
func flagNamed(words string) func() *regexp.Regexp {
	return lazy.Regexp(`\.(String|Bool|U?[iI]nt|Float|Duration)\w*\((&[\w.]+, *)?"([\w.-]*[-_.])?(` + words + `)`)
}

// serverPackages returns the directories of a project's main packages, likely servers first. It leaves out tools,
// such as clients and load testers.
func serverPackages(root string) (dirs []string) {
	scores := map[string]int{}
	tree := sourceTree{root: root, listening: map[string]bool{}}
	tree.module = project.ModuleIn(root) // Without one, imports are not followed.
	walkPackages(root, func(dir string) bool {
		pkg, err := build.ImportDir(dir, 0)
		if err != nil || !pkg.IsCommand() || len(pkg.GoFiles)+len(pkg.CgoFiles) == 0 {
			return true
		}
		scores[dir] = tree.serverScore(pkg)
		if scores[dir] >= 0 {
			dirs = append(dirs, dir)
		}
		return true
	})
	slices.SortStableFunc(dirs, func(a, b string) int { return cmp.Compare(scores[b], scores[a]) })
	return dirs
}

// A sourceTree is a module whose source is read without building it.
type sourceTree struct {
	root, module string
	listening    map[string]bool // the results of listens, by directory
}

// serverScore is higher for a package that is more likely to be the project's server, and negative for a tool.
func (t sourceTree) serverScore(pkg *build.Package) (score int) {
	project := strings.ToLower(gobuild.Name(t.root))
	name := strings.ToLower(filepath.Base(pkg.Dir))
	elements := strings.Split(strings.ToLower(strings.TrimPrefix(pkg.Dir, t.root)), string(filepath.Separator))
	elements = slices.DeleteFunc(elements, func(element string) bool { return element == project || element == project+"d" })
	source := sourceText(pkg)
	nodeFlags := len(nodeFlag().FindAllString(source, -1))
	loadFlags := len(loadFlag().FindAllString(source, -1))
	for _, sign := range []struct {
		present bool
		weight  int
	}{
		{pkg.Dir == t.root || filepath.Dir(pkg.Dir) == filepath.Join(t.root, "cmd"), 2},
		{pkg.Dir == t.root || name == project, 2},
		{pkg.Dir != t.root && (name == project+"d" || serverName().MatchString(name)), 3},
		{slices.Contains(pkg.Imports, "net") || slices.Contains(pkg.Imports, "net/http"), 1},
		{t.listens(pkg.Dir), 4},
		{listenCall().MatchString(source), 1},
		{nodeFlags > 0, 3},
		{loadFlags > max(nodeFlags, 1), -8},
		{slices.ContainsFunc(elements, exampleName().MatchString), -4},
		{slices.ContainsFunc(elements, toolName().MatchString), -12},
	} {
		if sign.present {
			score += sign.weight
		}
	}
	return score
}

// listens reports whether the package in dir, or one of the module's that it imports, accepts connections.
func (t sourceTree) listens(dir string) bool {
	if result, known := t.listening[dir]; known {
		return result
	}
	t.listening[dir] = false // ends an import cycle
	pkg, err := build.ImportDir(dir, 0)
	if err != nil {
		return false
	}
	t.listening[dir] = listenCall().MatchString(sourceText(pkg)) || slices.ContainsFunc(pkg.Imports, func(path string) bool {
		below, own := strings.CutPrefix(path+"/", t.module+"/")
		return own && t.listens(filepath.Join(t.root, below))
	})
	return t.listening[dir]
}

func sourceText(pkg *build.Package) string {
	var text strings.Builder
	for _, name := range slices.Concat(pkg.GoFiles, pkg.CgoFiles) {
		content, _ := os.ReadFile(filepath.Join(pkg.Dir, name)) // An unreadable file gives no evidence.
		text.Write(content)
	}
	return text.String()
}
