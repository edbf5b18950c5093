package compose

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// suiteDir is where an Antithesis suite keeps its programs.
const suiteDir = "/opt/antithesis"

// suiteServices returns the services that appear to hold the test commands of an Antithesis suite. Images are
// not inspected, because they may not have been built yet.
func suiteServices(project *types.Project, file string) (testers []string) {
	for _, name := range project.ServiceNames() {
		service := project.Services[name]
		texts := slices.Concat(service.Entrypoint, service.Command, []string{buildStage(service.Build)},
			xslices.Map(service.Volumes, func(v types.ServiceVolumeConfig) string { return v.Target }))
		mentions := slices.ContainsFunc(texts, func(text string) bool { return strings.Contains(text, suiteDir) })
		named := hasWord(filepath.Dir(file), "antithesis") && hasWord(name, "workload", "client", "driver", "tester", "template")
		if mentions || named {
			testers = append(testers, name)
		}
	}
	return testers
}

// buildStage returns the instructions of the stage of a Dockerfile that a service builds, or "".
func buildStage(build *types.BuildConfig) string {
	if build == nil {
		return ""
	}
	text := build.DockerfileInline
	if name := build.Dockerfile; text == "" {
		if !filepath.IsAbs(name) {
			name = filepath.Join(build.Context, cmp.Or(name, "Dockerfile"))
		}
		content, _ := os.ReadFile(name) // A trial reports a missing file.
		text = string(content)
	}
	var stage strings.Builder
	isTarget := false
	for line := range strings.Lines(text) {
		words := strings.Fields(line)
		if len(words) > 0 && strings.EqualFold(words[0], "FROM") {
			if isTarget {
				break
			}
			stage.Reset()
			isTarget = strings.EqualFold(words[len(words)-1], build.Target)
		}
		stage.WriteString(line)
	}
	return stage.String()
}

// suiteNodes returns the services that a suite tests: those that do not end, and have another image than the testers. If
// there are none, one image has all programs, or the commands even run in the nodes.
func suiteNodes(project *types.Project, testers []string) []string {
	imageOf := func(name string) string { return cmp.Or(project.Services[name].Image, name) }
	nodes := xslices.Filter(project.ServiceNames(), func(name string) bool { return !isJob(project, name) })
	for _, isTester := range []func(name string) bool{
		func(name string) bool {
			return slices.Contains(testers, name) || hasWord(name, "checker", "health", "healthcheck")
		},
		func(name string) bool { return slices.Contains(xslices.Map(testers, imageOf), imageOf(name)) },
	} {
		if others := slices.DeleteFunc(slices.Clone(nodes), isTester); len(others) > 0 {
			nodes = others
		}
	}
	return nodes[:min(len(nodes), cluster.MaxNodes)]
}

// suiteProposal returns the keys of a target file for an Antithesis suite.
func (p *Project) suiteProposal(c Config) []byte {
	var b strings.Builder
	p.writeNodes(&b, strings.TrimRight(cmp.Or(imageName(p.from.Services[c.Nodes[0]]), c.Nodes[0]), "-_"), c, "The services that faults affect.")
	b.WriteString("\n# The Antithesis test commands in the containers are the load and the checks.\n")
	b.WriteString("drivers: {antithesis: true}\n")
	b.WriteString("\n# Antithesis injects only network faults by default. Add kill or pause if the suite expects them.\n")
	fmt.Fprintf(&b, "trial: {nemesis: %q}\n", "partition,latency")
	return []byte(b.String())
}
