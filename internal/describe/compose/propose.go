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

// placeholder stands for a value that the user must supply. Package fromfile refuses a file that still has one.
const placeholder = "<REPLACE>"

const header = `# yaml-language-server: $schema=https://raw.githubusercontent.com/rashomon-io/rashomon/main/docs/target.schema.json
# All keys: https://github.com/rashomon-io/rashomon/blob/main/docs/reference/target-file.md
`

// A Proposal is a target file for a Compose file.
type Proposal struct {
	Text  []byte
	Roles string   // a table of what each service is in the test
	Notes []string // on doubtful guesses, and on what a trial would ignore or reject
	Suite bool     // whether it runs an Antithesis suite
	// MayElect reports whether the nodes may be a consensus system: several peers, without a dependency or a fixed primary.
	MayElect bool
}

// Propose guesses how to test the services of a Compose file.
func Propose(compose string) (_ Proposal, err error) {
	if compose, err = filepath.Abs(compose); err != nil {
		return Proposal{}, err
	}
	from, err := load(compose, nil)
	if err != nil {
		return Proposal{}, err
	}
	source, err := os.ReadFile(compose)
	if err != nil {
		return Proposal{}, err
	}
	running := xslices.Filter(from.ServiceNames(), func(name string) bool { return new(from.Services[name]).GetScale() > 0 })
	if len(running) == 0 {
		return Proposal{}, fmt.Errorf("%s defines no services, or only services with profiles that are not enabled, or with 0 replicas", compose)
	}
	all := candidatesOf(from, running)
	roles, notes := suiteRoles(from, all)
	suite := roles != nil
	if !suite {
		roles = classify(all)
	}
	if tested := len(nodesOf(roles)); tested > cluster.MaxNodes {
		return Proposal{}, fmt.Errorf("%s has %d services to test, but the limit is %d; give some a profile to omit them", compose, tested, cluster.MaxNodes)
	}
	roles = withReplicas(inStartOrder(roles))
	nodes, servers := nodesOf(roles), nodesOf(roles, asServer)
	c := Config{File: filepath.Base(compose), Serves: func(i int) bool { return !suite && slices.Contains(servers, nodes[i]) }}
	for _, node := range nodes {
		entry := node.Name
		if !suite && node.port != 0 {
			entry += ":" + strconv.Itoa(node.port)
		}
		if !suite && node.doubt != "" && !slices.Contains(notes, node.doubt) {
			notes = append(notes, node.doubt)
		}
		c.Nodes = append(c.Nodes, entry)
	}
	p := newProject(from, c)
	text, table := header+p.nodeKeys(c, roles), roleTable(roles, all)
	mayElect := false
	if suite {
		text += suiteKeys(roles)
	} else {
		tested := nodesOf(roles, asServer, asWorker)
		text += p.dataKey(tested) + clientKey(tested, string(source))
		if hasFixedPrimary(tested, all) {
			text += "\n# No service promotes a replica, so faults do not wait for that.\nfailover: false\n"
		} else {
			mayElect = len(servers) > 1 && len(tested) == len(nodes)
		}
	}
	if !suite && servers[0].store != nil {
		table += fmt.Sprintf("\n\nNo service looks like a server of your own, so this tests %s itself.", servers[0].systemName())
	}
	if omitted := from.DisabledServiceNames(); len(omitted) > 0 {
		table += "\n\nThese services run only if COMPOSE_PROFILES enables them: " + strings.Join(omitted, ", ")
	}
	return Proposal{[]byte(text), table, append(notes, p.proposalNotes(compose)...), suite, mayElect}, nil
}

// proposalNotes says what a trial would ignore or reject in the Compose file.
func (p *Project) proposalNotes(compose string) []string {
	notes := slices.Concat(p.Notes, overrideNote(compose))
	for _, problem := range p.problems {
		notes = append(notes, "The cluster cannot start yet: "+problem)
	}
	return notes
}

// nodeKeys returns the keys name, compose, nodes and roles.
func (p *Project) nodeKeys(c Config, roles []proposedRole) string {
	var b strings.Builder
	server := nodesOf(roles, asServer)[0]
	fmt.Fprintf(&b, "name: %q\ncompose: %q\n\n", cmp.Or(strings.Trim(server.systemName(), "-_."), server.Name), c.File)
	b.WriteString("# The services that faults affect, as SERVICE or SERVICE:CLIENT_PORT. By default, clients use the image's only port.\n")
	if len(p.replicaOf) > 0 {
		b.WriteString("# A service with deploy.replicas is listed once for each container.\n")
	}
	if len(p.Companions) > 0 {
		fmt.Fprintf(&b, "# These services run without faults: %s\n", strings.Join(slices.Sorted(maps.Keys(p.Companions)), ", "))
	}
	fmt.Fprintf(&b, "nodes: %s\n", quotedList(c.Nodes))
	if len(roles) > 1 {
		b.WriteString("\n# Each role takes the next nodes of that list. They start in this order.\nroles:\n")
		for _, r := range roles {
			fmt.Fprintf(&b, "  - {name: %q, count: %d%s}\n", r.name, len(r.nodes), r.purpose.keys)
		}
	}
	return b.String()
}

func (p *Project) dataKey(nodes []*candidate) string {
	if data := p.likelyData(nodes); len(data) > 0 {
		return fmt.Sprintf("\n# The directories that disk faults affect.\ndata: %s\n", quotedList(data))
	}
	return "\n# Disk faults affect /data and the image's volumes. To choose other directories:\n# data: [/var/lib/mystore]\n"
}

// clientKey returns the key client or database. Replicas copy their accounts, so the primary's settings come first.
func clientKey(nodes []*candidate, source string) string {
	if store := nodes[0].store; store != nil && store.client != nil {
		client := func(c *candidate) string { return store.client(credentials{c.ServiceConfig, source}) }
		primaries := preferring(nodes, func(c *candidate) bool { return !c.isReplica() && len(common(c.uses, nodes)) == 0 })
		configured := preferring(primaries, func(c *candidate) bool { return client(c) != client(&candidate{}) })
		return "\n" + client(configured[len(configured)-1])
	}
	return fmt.Sprintf(`
# REPLACE: how to read and write an integer. A step can use http, redis, sql or run. For other
# protocols, name a client program instead, as in "client: [python3, client.py]".
client:
  read: {http: "GET /%s/{{.Key}}"}
  write: {http: "PUT /%[1]s/{{.Key}}", body: "{{.Value}}"}
`, placeholder)
}

// hasFixedPrimary reports whether the nodes are a primary with replicas that nothing promotes.
func hasFixedPrimary(nodes, all []*candidate) bool {
	if store := nodes[0].store; store == nil || !store.fixedPrimary {
		return false
	}
	promotes := func(c *candidate) bool { return c.mentions(failoverWords) }
	return slices.ContainsFunc(nodes, (*candidate).isReplica) && !slices.ContainsFunc(all, promotes)
}

func quotedList(items []string) string {
	return "[" + strings.Join(xslices.Map(items, strconv.Quote), ", ") + "]"
}

// likelyData returns the mounts in which nodes appear to keep their data. It returns nil if the default,
// which also covers the image's volumes, is the safer choice.
func (p *Project) likelyData(nodes []*candidate) (dirs []string) {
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
