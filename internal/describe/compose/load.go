package compose

import (
	"cmp"
	"context"
	"errors"
	"path/filepath"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/cli"
	"github.com/compose-spec/compose-go/v2/consts"
	"github.com/compose-spec/compose-go/v2/loader"
	"github.com/compose-spec/compose-go/v2/types"

	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// load reads a Compose file as "docker compose -f" does, for a command that names some services. Variables come from the
// environment, or else from the .env file beside it.
func load(path string, named []string) (*types.Project, error) {
	project, err := loadProject(path, "", named)
	if err != nil && strings.Contains(err.Error(), "project name") { // The directory's name is not a valid one.
		return loadProject(path, "rashomon", named)
	}
	return project, err
}

// loadProject is load with a project name, or with Compose's default if that is empty.
func loadProject(path, name string, named []string) (*types.Project, error) {
	g := &guard{checked: map[string]bool{}, projectDirs: map[string]bool{}}
	if err := cmp.Or(g.check(path), checkDotEnv(filepath.Join(filepath.Dir(path), ".env"))); err != nil {
		return nil, err
	}
	details, err := readDetails(path)
	if err != nil {
		return nil, err
	}
	model, err := loader.LoadModelWithContext(context.Background(), details, g.watchInterpolation, func(options *loader.Options) {
		options.ResourceLoaders = append(options.ResourceLoaders, g)
		explicit := cmp.Or(name, details.Environment[consts.ComposeProjectName]) // It replaces the name in the file.
		options.SetProjectName(cmp.Or(explicit, loader.NormalizeProjectName(filepath.Base(details.WorkingDir))), explicit != "")
	})
	if err != nil {
		return nil, errors.New(strings.Replace(err.Error(), " false schema", " is not a valid Compose key", 1))
	}
	project, err := projectOf(model, details, named)
	if err != nil {
		return nil, err
	}
	readShortNames(project)
	return project, g.checkEnvFiles(project)
}

// readDetails returns the content of a Compose file, its directory and its variables.
func readDetails(path string) (types.ConfigDetails, error) {
	options, err := cli.NewProjectOptions([]string{path}, cli.WithOsEnv, cli.WithEnvFiles(), cli.WithDotEnv)
	if err != nil {
		return types.ConfigDetails{}, err
	}
	dir, err := options.GetWorkingDir()
	if err != nil {
		return types.ConfigDetails{}, err
	}
	details, err := options.ReadConfigFiles(context.Background(), dir, options)
	if err != nil {
		return types.ConfigDetails{}, err
	}
	details.Environment = options.Environment
	return *details, nil
}

// projectOf converts and checks a Compose file's model. compose-go does not get the dependencies, because its search for
// cycles takes exponential time.
func projectOf(model map[string]any, details types.ConfigDetails, named []string) (*types.Project, error) {
	services, _ := model["services"].(map[string]any)
	if err := checkServices(len(services)); err != nil { // The guard sees only the first document of a file.
		return nil, err
	}
	profiles := xslices.Map(strings.Split(details.Environment[consts.ComposeProfiles], ","), strings.TrimSpace)
	written := types.Services{}
	for name, value := range services {
		keys, _ := value.(map[string]any)
		var service types.ServiceConfig
		if err := loader.Transform(map[string]any{"depends_on": keys["depends_on"], "profiles": keys["profiles"]}, &service); err != nil {
			return nil, err
		}
		delete(keys, "depends_on")
		written[name] = service
	}
	for _, name := range named {
		if service := written[name]; !service.HasProfile(profiles) {
			profiles = slices.Concat(profiles, service.Profiles)
		}
	}
	options := &loader.Options{Profiles: profiles}
	name, _ := model["name"].(string)
	options.SetProjectName(name, true)
	project, err := loader.ModelToProject(model, options, details)
	if err != nil {
		return nil, err
	}
	for name, service := range project.Services {
		service.DependsOn = written[name].DependsOn
		project.Services[name] = service
	}
	return project, checkDependencies(project)
}
