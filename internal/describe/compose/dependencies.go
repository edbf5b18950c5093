package compose

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"
)

// checkDependencies returns an error if a service requires one that does not run, or if services wait for each other.
func checkDependencies(project *types.Project) error {
	done := map[string]bool{}
	var visit func(path []string, name string) error
	visit = func(path []string, name string) error {
		if done[name] {
			return nil
		}
		if i := slices.Index(path, name); i >= 0 {
			return fmt.Errorf("dependency cycle detected: %s -> %s", strings.Join(path[i:], " -> "), name)
		}
		for _, other := range slices.Sorted(maps.Keys(project.Services[name].DependsOn)) {
			if err := checkDependency(project, name, other); err != nil {
				return err
			}
			if err := visit(append(path, name), other); err != nil {
				return err
			}
		}
		done[name] = true
		return nil
	}
	for _, name := range project.ServiceNames() {
		if err := visit(nil, name); err != nil {
			return err
		}
	}
	return nil
}

func checkDependency(project *types.Project, name, other string) error {
	if _, enabled := project.Services[other]; enabled {
		return nil
	}
	disabled, defined := project.DisabledServices[other]
	switch {
	case !defined:
		return fmt.Errorf("service %q depends on undefined service %q", name, other)
	case project.Services[name].DependsOn[other].Required:
		const format = "service %q depends on service %q, whose profile is not enabled; list that among the nodes, or set COMPOSE_PROFILES=%s"
		return fmt.Errorf(format, name, other, disabled.Profiles[0])
	}
	return nil
}
