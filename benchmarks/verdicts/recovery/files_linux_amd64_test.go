package recovery

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/benchmarks/verdicts/recovery/testdata/wire"
)

const targetFile = "target.yaml"

// An object is a part of a YAML file, which is written as JSON.
type object = map[string]any

func encode(value any) string {
	text, err := json.Marshal(value)
	if err != nil {
		panic(err)
	}
	return string(text)
}

func write(t *testing.T, dir, name, text string) {
	t.Helper()
	path := filepath.Join(dir, name)
	must(t, os.MkdirAll(filepath.Dir(path), 0o755))
	must(t, os.WriteFile(path, []byte(text), 0o755))
}

func step(words ...string) object { return object{"run": words} }

func (c cell) arguments(verb, node, listen, data, store string) []string {
	defects := map[string]wire.Defect{}
	for _, defective := range c.defective() {
		defects[defective] = c.defect.Defect
	}
	return []string{verb, "-node", node, "-address", listen, "-data", data, "-store", store, "-defects", encode(defects)}
}

// outline returns the keys of a target file that depend on neither the programs nor the load.
func (c cell) outline(service string) object {
	file := object{"name": "service"}
	if c.bound > 0 {
		file["claims"] = object{"guarantees": c.guarantees()}
	}
	if len(c.stores) == 0 {
		return file
	}
	roles := []object{
		{"name": "store", "count": len(c.stores), "dependency": true},
		{"name": "server", "count": len(c.servers), "serves": true},
	}
	if len(c.workers) > 0 {
		roles = append(roles, object{"name": "worker", "count": len(c.workers)})
	}
	if c.health {
		roles[0]["health"] = step(service, "ask", "-address", "{{.Address}}", "ping")
	}
	file["roles"] = roles
	return file
}

// programFile returns a target file without a load.
func (c cell) programFile(service string) object {
	const verb = `{{if eq .Role "worker"}}work{{else}}serve{{end}}`
	file := c.outline(service)
	file["program"] = append([]string{service}, c.arguments(verb, "{{.Node}}", "{{.Listen}}", "{{.Data}}", "{{.Peers.n1}}")...)
	return file
}

func (c cell) writeCommands(t *testing.T, dir, service string) {
	repeated := step(service, "load", "-address", "{{.Address}}", "-run", "{{.Run}}", "-last-run", fmt.Sprint(c.defect.lastRun))
	repeated["parallel"] = c.parallel()
	file := c.programFile(service)
	file["drivers"] = object{
		"timeout": runTimeout.String(),
		"load":    repeated,
		"check":   step(service, "ping", "-address", "{{.Address}}"),
	}
	write(t, dir, targetFile, encode(file))
}

// writeSuite writes a suite with one command for each kind of request, which sends it to every server.
func (c cell) writeSuite(t *testing.T, dir, service string) {
	const inImage, port = "/service", ":7000"
	container := func(volume string, args ...string) object {
		return object{
			"build":      filepath.Dir(service),
			"entrypoint": append([]string{inImage}, args...),
			"volumes":    []string{volume},
		}
	}
	services := object{}
	var nodes, servers []string
	for _, node := range c.nodes() {
		services[node] = container("/store", c.arguments(c.verb(node), node, port, "/store", "n1"+port)...)
		nodes = append(nodes, node+port)
		if slices.Contains(c.servers, node) {
			servers = append(servers, node+port)
		}
	}
	addresses := strings.Join(servers, ",")
	services["tests"] = container("./test:/opt/antithesis/test/v1", "setup", "-address", addresses)
	write(t, dir, "compose.yml", encode(object{"services": services}))

	const script = "#!" + inImage + " script\n%s -address %s %s\n"
	for kind, request := range wire.Requests {
		write(t, dir, "test/main/parallel_driver_"+kind, fmt.Sprintf(script, "insist", addresses, request))
	}
	write(t, dir, "test/main/eventually_ping", fmt.Sprintf(script, "ping", addresses, ""))

	file := c.outline(inImage)
	file["compose"] = "compose.yml"
	file["nodes"] = nodes
	file["drivers"] = object{"antithesis": true, "timeout": runTimeout.String()}
	write(t, dir, targetFile, encode(file))
}
