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

// suiteImages returns the names of the images that appear to hold the test commands of an Antithesis suite. Images are
// not inspected, because they may not have been built yet.
func suiteImages(project *types.Project, file string) (images []string) {
	for _, name := range project.ServiceNames() {
		service := project.Services[name]
		texts := slices.Concat(service.Entrypoint, service.Command, []string{buildStage(service.Build)},
			xslices.Map(service.Volumes, func(v types.ServiceVolumeConfig) string { return v.Target }))
		mentions := slices.ContainsFunc(texts, func(text string) bool { return strings.Contains(text, suiteDir) })
		named := hasWord(filepath.Dir(file), "antithesis") && hasWord(name, "workload", "client", "driver", "tester", "template")
		if mentions || named {
			images = append(images, cmp.Or(service.Image, name))
		}
	}
	return images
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

// suiteNodes returns the services that a suite tests: all that neither run its commands nor end. If commands
// are in all images, they are in the nodes.
func suiteNodes(project *types.Project, images []string) []string {
	lasting := xslices.Filter(project.ServiceNames(), func(name string) bool { return !isJob(project, name) })
	nodes := xslices.Filter(lasting, func(name string) bool {
		return !slices.Contains(images, cmp.Or(project.Services[name].Image, name)) && !hasWord(name, "checker", "health", "healthcheck")
	})
	if len(nodes) == 0 {
		nodes = lasting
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
