package compose

import (
	"fmt"
	"os"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/paths"
)

// addBuild adds the service's build section, if it has one. As under Compose, a service that also names
// an image is built only if that image cannot be had, or if pull_policy says so.
func (p *Project) addBuild(service types.ServiceConfig, container *cluster.Container) error {
	config := service.Build
	if config == nil {
		return nil
	}
	if why := unbuildable(config); why != "" {
		if service.Image == "" {
			return fmt.Errorf("cannot be built: %s; build the image first and set image to its name", why)
		}
		p.note("ignored in %s: build: %s, so the image %s must exist", service.Name, why, service.Image)
		return nil
	}
	build := cluster.Build{
		Context: config.Context, Dockerfile: dockerfileOf(config), Inline: config.DockerfileInline, Target: config.Target, NoCache: config.NoCache,
		Args: map[string]string{}, Fallback: service.Image != "" && service.PullPolicy != types.PullPolicyBuild,
	}
	for name, value := range config.Args {
		if value != nil {
			build.Args[name] = *value
		}
	}
	if service.Image == "" {
		container.Image = "rashomon-" + service.Name
		for _, other := range p.from.Services { // Others may use the image by the name that Compose gives it.
			if strings.TrimSuffix(other.Image, ":latest") == p.from.Name+"-"+service.Name {
				p.Builds[other.Image] = build
			}
		}
	}
	p.Builds[container.Image] = build
	return nil
}

func dockerfileOf(config *types.BuildConfig) string {
	return paths.Resolve(config.Context, config.Dockerfile)
}

// unbuildable returns why the image cannot be built as the section says, or "".
func unbuildable(config *types.BuildConfig) string {
	var reasons []string
	if info, err := os.Stat(config.Context); err != nil || !info.IsDir() {
		reasons = append(reasons, fmt.Sprintf("the context %s is not a local directory", config.Context))
	} else if info, err := os.Stat(dockerfileOf(config)); config.DockerfileInline == "" && (err != nil || !info.Mode().IsRegular()) {
		reasons = append(reasons, "there is no file "+dockerfileOf(config))
	}
	for _, key := range []struct {
		name string
		used bool
	}{
		{"additional_contexts", len(config.AdditionalContexts) > 0},
		{"entitlements", len(config.Entitlements) > 0},
		{"extra_hosts", len(config.ExtraHosts) > 0},
		{"network", config.Network != "" && config.Network != "default"},
		{"no_cache_filter", len(config.NoCacheFilter) > 0},
		{"privileged", config.Privileged},
		{"pull", config.Pull},
		{"secrets", len(config.Secrets) > 0},
		{"ssh", len(config.SSH) > 0},
	} {
		if key.used {
			reasons = append(reasons, key.name+" is not supported")
		}
	}
	return strings.Join(reasons, ", ")
}
