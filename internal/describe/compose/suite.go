package compose

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"

	"github.com/rashomon-io/rashomon/internal/base/paths"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// suiteDir is where an Antithesis suite keeps its programs.
const suiteDir = "/opt/antithesis"

// testers returns the services that appear to hold the workload of an Antithesis suite. Images are
// not inspected, because they may not have been built yet.
func testers(all []*candidate, dir string) []*candidate {
	return xslices.Filter(all, func(c *candidate) bool {
		mounts := xslices.Map(c.Volumes, func(v types.ServiceVolumeConfig) string { return v.Target })
		text := fmt.Sprintln(dir, c.Image, commandOf(c.ServiceConfig), buildStage(c.Build), mounts, slices.Collect(maps.Keys(c.Environment)))
		named := hasWord(text, "antithesis") && hasWord(c.Name, "workload", "client", "driver", "tester", "template")
		isEntryPoint := c.stem() == "workload" && len(c.Ports) == 0 && len(c.uses) > 0
		return strings.Contains(text, suiteDir) || named || isEntryPoint
	})
}

// buildStage returns the instructions of the stage of a Dockerfile that a service builds, or "".
func buildStage(build *types.BuildConfig) string {
	if build == nil {
		return ""
	}
	text := build.DockerfileInline
	if text == "" {
		name := paths.Resolve(build.Context, cmp.Or(build.Dockerfile, "Dockerfile"))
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

// suiteRoles returns the roles of an Antithesis suite, or nil if the services are none. The servers are those that do not
// end, and have another image than the testers. If there are none, one image has all programs, or the commands even run
// in the servers.
func suiteRoles(project *types.Project, all []*candidate) (roles []proposedRole, notes []string) {
	tests := testers(all, project.WorkingDir)
	running := xslices.Filter(all, func(c *candidate) bool { return !c.runsOnce() })
	if len(tests) == 0 || len(running) == 0 {
		return nil, nil
	}
	tests = preferring(tests, func(c *candidate) bool { return len(c.usedBy) == 0 })
	servers := preferring(running, func(c *candidate) bool {
		return !slices.Contains(tests, c) && !hasWord(c.Name, "checker", "health", "healthcheck")
	})
	servers = preferring(servers, func(c *candidate) bool {
		isHelper := slices.ContainsFunc(tests, func(t *candidate) bool { return t.program() == c.program() })
		isScript := len(c.uses) > 0 && shellScript.MatchString(commandOf(c.ServiceConfig))
		return c.showsService() || !isHelper && !isScript
	})
	var drivers []*candidate
	for _, c := range without(common(tests, running), servers) {
		if sharesDirectory(project, c.Name) {
			notes = append(notes, fmt.Sprintf("The links of %s get no faults, because nodes cannot share a bind mount. Use a named volume, and run init again.", c.Name))
		} else {
			drivers = append(drivers, c)
		}
	}
	return []proposedRole{{"server", asServer, servers}, {"workload", asDriver, drivers}}, notes
}

var shellScript = regexp.MustCompile(`\b(ba)?sh\b`)

// showsService reports whether anything suggests that a service keeps running. Any other container of a suite may exit.
func (c *candidate) showsService() bool {
	return c.port != 0 || c.HealthCheck != nil || len(c.usedBy) > 0 || c.isWorker() || hasWord(c.Name+" "+c.lastCommand(), serverWords...)
}

// sharesDirectory reports whether a service may exchange files with another through a bind mount.
func sharesDirectory(project *types.Project, service string) bool {
	dirs := boundDirs(project)
	return slices.ContainsFunc(dirs, func(own boundDir) bool {
		return own.service == service && slices.ContainsFunc(dirs, func(other boundDir) bool {
			return other.service != service && other.source == own.source && (own.writable || other.writable)
		})
	})
}

// suiteKeys returns the keys drivers and trial for an Antithesis suite.
func suiteKeys(roles []proposedRole) string {
	var role string
	if r := xslices.Find(roles, func(r proposedRole) bool { return r.purpose == asDriver }); r.name != "" {
		role = ", role: " + r.name
	}
	faults := "partition,latency"
	if len(nodesOf(roles)) == 1 { // It has no links.
		faults = "pause"
	}
	return fmt.Sprintf(`
# The Antithesis test commands in the containers, or else their entry points, are the load and the checks.
drivers: {antithesis: true%s}

# Antithesis kills no container by default. Add kill if the suite expects that.
trial: {nemesis: %q}
`, role, faults)
}
