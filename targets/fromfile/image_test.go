package fromfile

import (
	"slices"
	"testing"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

func TestImageCommands(t *testing.T) {
	for text, want := range map[string]struct {
		path string
		args []string
		only bool
		port int
	}{
		"":           {only: true},
		"port: 8080": {only: true, port: 8080},
		`args: [-id, "{{.Node}}", "{{if false}}-v{{end}}", ""]`: {args: []string{"-id", "n1", ""}, only: true},
		"program: [/no/such/kv, -v]":                            {path: "/no/such/kv", args: []string{"-v"}},
	} {
		target, err := Target(writeGoFile(t, "image: kv:1\n"+text))
		if err != nil {
			t.Fatalf("%q: %v", text, err)
		}
		got, err := cluster.Spec{Program: target.Program}.ProgramAt(cluster.Place{World: "docker", Node: "n1"})
		if err != nil || got.Container.Image != "kv:1" || got.Path != want.path || !slices.Equal(got.Args, want.args) ||
			got.Container.Only != want.only || target.Services.Port != want.port {
			t.Errorf("%q runs %+v on port %d, %v", text, got, target.Services.Port, err)
		}
	}
}

func TestProgramThatIsOnlyInTheImageRunsInContainers(t *testing.T) {
	for text, want := range map[string]string{
		"image: kv\nprogram: [/no/such/kv]":                           "docker",
		"image: kv\nprogram: [no-such-kv]\nport: 80":                  "docker",
		"image: kv\nprogram: [./kv]":                                  "docker",
		"image: kv\nprogram: [no-such-kv]\ntrial: {world: process}":   "process",
		"image: kv\nprogram: [sh]":                                    "",
		"image: kv\nprogram: [sh]\nport: 80":                          "netns",
		"image: kv\nprogram: ['{{.Dir}}/kv']":                         "",
		"image: kv\nprogram: ['/bin/{{.Role}}']\nroles: [{name: sh}]": "",
		"program: [no-such-kv]":                                       "",
	} {
		target, err := Target(writeGoFile(t, text))
		if err != nil {
			t.Fatalf("%q: %v", text, err)
		}
		got := ""
		if target.World != nil {
			got = target.World.Name()
		}
		if got != want {
			t.Errorf("%q: the world is %q, want %q", text, got, want)
		}
	}
}
