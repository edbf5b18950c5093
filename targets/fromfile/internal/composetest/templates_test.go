package compose_test

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/targets/fromfile"
)

const choiceKeys = "nodes: ['db:1']\noptions: {acks: [one, all], version: [1, 2]}\nsettings: {batch: [64, 1]}\n"

func TestComposeTemplatesAreExpanded(t *testing.T) {
	dir := composeDir(t, `services:
  db:
    image: "store:{{.Options.version}}"
    entrypoint: ["stored-{{.Options.acks}}"]
    command: ['{{if eq .Options.acks "all"}}--sync{{end}}', '{{ GetIP "eth0" }}/{{ .Settings.batch }}', '{{.State}}', '{{"{{"}}.Options.o}}']
    environment: {ACKS: "{{.Options.acks}}", OTHER: "{{ settings.other }}"}
    labels: {name: "{{.Name}}"}
  proxy: {image: proxy, command: "serve --acks={{.Options.acks}}"}
`, "store.yaml", "name: store\ncompose: compose.yaml\nclient: [ask]\n"+choiceKeys)
	target, err := fromfile.Target(filepath.Join(dir, "store.yaml:acks=all,upgrade=2"))
	if err != nil {
		t.Fatal(err)
	}
	at := cluster.Place{World: "docker", Node: "n1", Data: "/data", Peers: target.Services.Names, Settings: map[string]string{"batch": "1"}}
	node := target.Program(at)
	checkEqual(t, []string{"stored-all", "store:1", "store:2"}, []string{node.Path, node.Container.Image, target.Upgrade.Program(at).Container.Image})
	checkEqual(t, []string{"--sync", `{{ GetIP "eth0" }}/1`, "{{.State}}", "{{.Options.o}}"}, node.Args)
	checkEqual(t, []string{"ACKS=all", "OTHER={{ settings.other }}"}, node.Env)
	checkEqual(t, []string{"serve", "--acks=all"}, target.Services.Companions["proxy"].Args)
}

func TestComposeTemplatesAreRefused(t *testing.T) {
	for keys, want := range map[string]string{
		`hostname: "{{.Options.acks}}"}`:                              "service db: hostname: cannot expand {{.Options.acks}}",
		`healthcheck: {test: [CMD, "{{.Settings.batch}}"]}}`:          "service db: healthcheck: cannot expand",
		`environment: {"{{.Options.acks}}": a}}`:                      "service db: environment names: cannot expand",
		"configs: [c]}\nconfigs: {c: {content: '{{.Options.acks}}'}}": "the content of c: cannot expand",
		`environment: {A: "{{.Options.akcs}}"}}`:                      "environment: A: in {{.Options.akcs}}: akcs is not defined",
		`command: "serve {{ .Options.acks }}"}`:                       "write it as a list",
		"}\n  job: {image: 'job:{{.Settings.batch}}'}":                "in a node, .Settings",
		"}\n  job: {image: 'job:{{.Options.acks}}', build: .}":        "service job: image: a service with build",
	} {
		_, err := composeTarget(t, choiceKeys, "services:\n  db: {image: store, "+keys)
		checkError(t, err, want)
	}
}

func checkError(t *testing.T, err error, want string) {
	t.Helper()
	if !strings.Contains(fmt.Sprint(err), want) {
		t.Errorf("got %v; want %q", err, want)
	}
}
