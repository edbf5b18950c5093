package compose

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/compose-spec/compose-go/v2/loader"
	"github.com/compose-spec/compose-go/v2/template"
	"github.com/compose-spec/compose-go/v2/types"
	"github.com/goccy/go-yaml"

	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/base/yamlfile"
)

// maxReferences limits the uses of include and extends.file in one project.
const maxReferences = 1000

// maxServices limits a project, whose services are compared with each other.
const maxServices = 500

func checkServices(count int) error {
	if count > maxServices {
		return fmt.Errorf("the project defines at least %d services, but the limit is %d; use a file with only those of the test", count, maxServices)
	}
	return nil
}

// maxDotEnv limits the size of a .env file, in bytes.
const maxDotEnv = 256 << 10

// checkDotEnv returns an error if reading the file could block or take too much memory, or if
// Compose would misread it.
func checkDotEnv(path string) error {
	if info, err := os.Stat(path); err == nil && !info.IsDir() && (!info.Mode().IsRegular() || info.Size() > maxDotEnv) {
		return fmt.Errorf("%s must be a regular file of at most %d KiB", path, maxDotEnv>>10)
	}
	return checkEnvText(path)
}

// checkEnvText returns an error if Compose would not see the lines of a file of variables.
func checkEnvText(path string) error {
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() || info.Size() > maxDotEnv {
		return nil // compose-go reports a missing file
	}
	content, _ := os.ReadFile(path) // and an unreadable one
	switch {
	case bytes.IndexByte(content, 0) >= 0:
		return fmt.Errorf("%s is not UTF-8 text, which Compose requires; save it as UTF-8", path)
	case bytes.Count(bytes.TrimRight(content, "\r\n"), []byte("\r")) > bytes.Count(bytes.TrimRight(content, "\r\n"), []byte("\r\n")):
		return fmt.Errorf("%s has lines that end with a carriage return alone, which Compose reads as one line; convert them to LF or CRLF", path)
	}
	return nil
}

// checkEnvFiles applies checkEnvText to the services' env_file and to the .env of included projects.
func (g *guard) checkEnvFiles(project *types.Project) error {
	paths := g.candidates(".env")
	for _, name := range project.ServiceNames() {
		for _, file := range project.Services[name].EnvFiles {
			paths = append(paths, file.Path)
		}
	}
	for _, path := range paths {
		if err := checkEnvText(path); err != nil {
			return err
		}
	}
	return nil
}

// A guard applies the YAML limits to every file of a Compose project. compose-go offers it
// each path, after interpolation, as a resource loader. It accepts only a path that breaks a
// limit, and then fails to load it; compose-go reads all other files itself.
type guard struct {
	// dirs are the directories that a path may be relative to. compose-go does not say which applies.
	dirs    []string
	checked map[string]bool
	// projectDirs are the values of include's project_directory, before interpolation.
	projectDirs map[string]bool
	references  int
	services    int // in the files that have been checked
	err         error
}

// watchInterpolation lets the guard see what each project_directory becomes, which depends on the
// .env files of the projects that include it.
func (g *guard) watchInterpolation(options *loader.Options) {
	substitute := options.Interpolate.Substitute
	options.Interpolate.Substitute = func(text string, variables template.Mapping) (string, error) {
		value, err := substitute(text, variables)
		if err == nil && g.projectDirs[text] {
			for _, candidate := range g.candidates(value) {
				g.addDir(candidate)
			}
		}
		return value, err
	}
}

func (g *guard) Accept(path string) bool {
	g.references++
	if g.err == nil && g.references > maxReferences {
		g.err = fmt.Errorf("the project refers to other Compose files more than %d times; use include and extends less", maxReferences)
	}
	for _, candidate := range g.candidates(path) {
		if g.err == nil {
			g.err = g.check(candidate)
		}
	}
	return g.err != nil
}

func (g *guard) Load(context.Context, string) (string, error) { return "", g.err }

func (g *guard) Dir(path string) string { return filepath.Dir(path) }

func (g *guard) candidates(path string) []string {
	if filepath.IsAbs(path) {
		return []string{path}
	}
	return xslices.Map(g.dirs, func(dir string) string { return filepath.Join(dir, path) })
}

func (g *guard) check(path string) error {
	if info, err := os.Stat(path); err != nil || info.IsDir() || g.checked[path] {
		return nil // compose-go reports a missing file.
	}
	g.checked[path] = true
	content, err := yamlfile.Read(path)
	if err != nil {
		return err
	}
	g.addDir(filepath.Dir(path))
	var file struct {
		Include  []any
		Services any // A stricter type could hide the includes of a file that compose-go accepts.
	}
	if yaml.Unmarshal(content, &file) != nil {
		return nil // compose-go reports syntax errors.
	}
	for _, include := range file.Include {
		settings, _ := include.(map[string]any)
		if dir, ok := settings["project_directory"].(string); ok {
			g.projectDirs[dir] = true
		}
	}
	services, _ := file.Services.(map[string]any)
	g.services += len(services)
	return checkServices(g.services)
}

func (g *guard) addDir(dir string) {
	if _, err := os.Stat(dir); err == nil && !slices.Contains(g.dirs, dir) {
		g.dirs = append(g.dirs, dir)
	}
}
