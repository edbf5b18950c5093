package compose_test

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/targets/fromfile"
)

func TestProposeRecognizesAntithesisSuites(t *testing.T) {
	const dockerfile = "FROM base AS tests\nCOPY test /opt/antithesis/test/v1\nFROM base AS server\n"
	for services, nodes := range map[string]string{
		"a: {image: s}, b: {image: s}, c: {image: t, entrypoint: [/opt/antithesis/entry]}, init: {image: u}":                `["a", "b", "c"]`,
		"a: {build: {target: server}}, c: {image: t, build: {target: tests}}, d: {image: t}, health-checker: {image: curl}": `["a", "c"]`,
		"a: {build: {target: tests}}":  `["a"]`,
		"a: {build: {target: server}}": "",
	} {
		text, _, err := fromfile.Propose(filepath.Join(composeDir(t, "services: {"+services+"}", "Dockerfile", dockerfile), "compose.yaml"))
		isSuite := strings.Contains(string(text), "antithesis: true")
		if err != nil || isSuite != (nodes != "") || !strings.Contains(string(text), "nodes: "+nodes) {
			t.Errorf("%s: want a suite with the nodes %s, got %v\n%s", services, nodes, err, text)
		}
	}
}
