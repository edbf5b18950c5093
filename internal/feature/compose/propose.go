package compose

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// Propose returns the keys of a target file for the Compose file, and notes on what a trial would ignore or reject.
func Propose(compose string) (target []byte, notes []string, err error) {
	if compose, err = filepath.Abs(compose); err != nil {
		return nil, nil, err
	}
	from, err := load(compose)
	if err != nil {
		return nil, nil, err
	}
	source, err := os.ReadFile(compose)
	if err != nil {
		return nil, nil, err
	}
	if len(from.Services) == 0 {
		return nil, nil, fmt.Errorf("%s defines no services, or only services with profiles that are not enabled", compose)
	}
	if testers := suiteServices(from, compose); len(testers) > 0 && len(suiteNodes(from, testers)) > 0 {
		c := Config{File: filepath.Base(compose), Nodes: suiteNodes(from, testers), Serves: func(int) bool { return false }}
		p := newProject(from, c)
		return p.suiteProposal(c), p.proposalNotes(compose), nil
	}
	nodes := likelyNodes(from)
	name := cmp.Or(imageName(nodes[0]), nodes[0].Name)
	if system := systemOf(nodes[0]); system != nil {
		name = system.words[max(0, slices.IndexFunc(system.words, func(word string) bool { return hasWord(name, word) }))]
	}
	nodes, backs := frontsLast(from, nodes)
	c := Config{File: filepath.Base(compose), Serves: func(index int) bool { return index >= backs }}
	for _, node := range nodes {
		port, doubt := likelyPort(from, node)
		c.Nodes = append(c.Nodes, strings.TrimSuffix(fmt.Sprintf("%s:%d", node.Name, port), ":0"))
		if doubt != "" {
			notes = append(notes, doubt)
		}
	}
	p := newProject(from, c)
	return p.proposal(name, c, nodes, backs, string(source)), append(notes, p.proposalNotes(compose)...), nil
}

// proposalNotes says what a trial would ignore or reject in the Compose file.
func (p *Project) proposalNotes(compose string) []string {
	notes := slices.Concat(p.Notes, overrideNote(compose))
	for _, problem := range p.problems {
		notes = append(notes, "The cluster cannot start yet: "+problem)
	}
	return notes
}

// writeNodes writes the keys name, compose and nodes, the last with a comment.
func (p *Project) writeNodes(b *strings.Builder, name string, c Config, comment string) {
	fmt.Fprintf(b, "name: %q\ncompose: %q\n\n# %s\n", name, c.File, comment)
	if len(p.Companions) > 0 {
		fmt.Fprintf(b, "# These services run without faults: %s\n", strings.Join(slices.Sorted(maps.Keys(p.Companions)), ", "))
	}
	fmt.Fprintf(b, "nodes: %s\n", quotedList(c.Nodes))
}

func (p *Project) proposal(name string, c Config, nodes []types.ServiceConfig, backs int, source string) []byte {
	var b strings.Builder
	p.writeNodes(&b, name, c, "The services that faults affect, as SERVICE:CLIENT_PORT. Without a port, the image must expose exactly one.")
	if backs > 0 {
		fmt.Fprintf(&b, "roles: [{name: back, count: %d}, {name: front, serves: true}] # Clients use only the front nodes.\n", backs)
	}
	if data := p.likelyData(nodes); len(data) > 0 {
		fmt.Fprintf(&b, "\n# The directories that disk faults affect.\ndata: %s\n", quotedList(data))
	} else {
		b.WriteString("\n# Disk faults affect /data and the image's volumes. To choose other directories:\n# data: [/var/lib/mystore]\n")
	}
	front := nodes[len(nodes)-1]
	if system := systemOf(front); system != nil && system.client != nil {
		b.WriteString("\n" + system.client(credentials{front, source}))
	} else {
		b.WriteString(`
# REPLACE: how to read and write an integer. A step can use http, redis, sql or run. For other
# protocols, name a client program instead, as in "client: [python3, client.py]".
client:
  read: {http: "GET /REPLACE/{{.Key}}"}
  write: {http: "PUT /REPLACE/{{.Key}}", body: "{{.Value}}"}
`)
	}
	return []byte(b.String())
}

func quotedList(items []string) string {
	return "[" + strings.Join(xslices.Map(items, strconv.Quote), ", ") + "]"
}

// likelyNodes groups the services by system and image, and returns the group that is most likely
// under test.
func likelyNodes(project *types.Project) []types.ServiceConfig {
	type key struct {
		system *knownSystem
		image  string
		tool   bool
	}
	groups := map[key][]types.ServiceConfig{}
	var keys []key
	for _, name := range project.ServiceNames() {
		service := project.Services[name]
		k := key{system: systemOf(service), tool: isJob(project, name) || hasWord(name+" "+imageName(service), toolWords...)}
		if k.system == nil || service.Build == nil { // The nodes of one system may each have their own build.
			k.image = imageName(service)
		}
		if groups[k] == nil {
			keys = append(keys, k)
		}
		groups[k] = append(groups[k], service)
	}
	rank := func(k key) []int {
		group := groups[k]
		return []int{
			oneIf(!k.tool), oneIf(len(group) > 1), oneIf(k.system != nil && !k.system.supports), oneIf(len(group) > 2),
			len(dependencies(project, group)), oneIf(k.system != nil), len(group),
		}
	}
	best := groups[slices.MaxFunc(keys, func(a, b key) int { return slices.Compare(rank(a), rank(b)) })]
	return best[:min(len(best), cluster.MaxNodes)]
}

func oneIf(condition bool) int {
	if condition {
		return 1
	}
	return 0
}

// dependencies returns the services outside the group that it depends on, directly or not.
func dependencies(project *types.Project, group []types.ServiceConfig) map[string]bool {
	found := map[string]bool{}
	for queue := slices.Clone(group); len(queue) > 0; queue = queue[1:] {
		for name := range queue[0].DependsOn {
			if !found[name] {
				found[name], queue = true, append(queue, project.Services[name])
			}
		}
	}
	for _, service := range group {
		delete(found, service.Name)
	}
	return found
}

// frontsLast recognizes a cluster whose clients use only some nodes, such as routers: those list ports,
// and are named differently from the others. It returns the nodes in the order of their roles, and the
// number of those that clients do not use.
func frontsLast(project *types.Project, nodes []types.ServiceConfig) ([]types.ServiceConfig, int) {
	stem := func(service types.ServiceConfig) string { return strings.TrimRight(service.Name, "0123456789-_") }
	var back, front []types.ServiceConfig
	for _, node := range nodes {
		if slices.ContainsFunc(nodes, func(other types.ServiceConfig) bool { return stem(other) == stem(node) && len(listedPorts(other)) > 0 }) {
			front = append(front, node)
		} else {
			back = append(back, node)
		}
	}
	// Roles start in order, so no back node may wait for a front node.
	needed := dependencies(project, back)
	if len(back) == 0 || len(front) == 0 || slices.ContainsFunc(front, func(node types.ServiceConfig) bool { return needed[node.Name] }) {
		return nodes, 0
	}
	return slices.Concat(back, front), len(back)
}

// likelyData returns the mounts in which nodes appear to keep their data. It returns nil if the default,
// which also covers the image's volumes, is the safer choice.
func (p *Project) likelyData(nodes []types.ServiceConfig) (dirs []string) {
	var shared []string
	for _, node := range nodes {
		container := p.program(node.Name).Container
		shared = slices.AppendSeq(shared, maps.Keys(container.Settings.Tmpfs))
		for _, mount := range node.Volumes {
			_, isDir := container.Files[mount.Target+"/"]
			volume := container.Volumes[mount.Target]
			switch named := strings.Contains(mount.Target, "data") || strings.HasPrefix(mount.Target, "/var/lib/"); {
			case p.isShared(volume):
				shared = append(shared, mount.Target)
			case mount.ReadOnly || strings.Contains(mount.Target, "{{"):
			case named && (volume != "" || isDir), mount.Type == types.VolumeTypeVolume && !hasWord(mount.Target, "log", "logs", "run", "etc", "conf", "config"):
				dirs = append(dirs, mount.Target)
			}
		}
	}
	overlaps := func(dir string) bool {
		return slices.ContainsFunc(shared, func(other string) bool {
			_, inside := below(other, dir)
			_, around := below(dir, other)
			return inside || around
		})
	}
	slices.Sort(dirs)
	dirs = slices.Compact(dirs)
	if len(dirs) > cluster.MaxDataDirs || slices.ContainsFunc(dirs, overlaps) {
		return nil
	}
	return dirs
}
