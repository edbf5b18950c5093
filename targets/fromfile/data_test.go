package fromfile

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

func TestDataDirectories(t *testing.T) {
	const base = "name: store\nimage: store\nclient: [ask]\n"
	for line, want := range map[string][]string{
		"":         nil,
		"data: []": {},
		`data: [/var/lib/db, "/srv/{{.Node}}", '{{if eq .Node "n2"}}/wal{{end}}']`: {"/var/lib/db", "/srv/n1"},
	} {
		target, err := Target(write(t, base+line))
		if err != nil {
			t.Fatal(err)
		}
		got := target.Program(cluster.Place{World: "docker", Node: "n1", Data: "/data"}).DataDirs
		if !slices.Equal(got, want) || (got == nil) != (want == nil) {
			t.Errorf("%s: got %#v, want %#v", line, got, want)
		}
	}
	for line, want := range map[string]string{
		"data: [db]":        `store.yaml:4:8: data: invalid directory "db" (want an absolute path`,
		"data: [/]":         "other than /",
		"data: /var/lib/db": "want a list",
	} {
		if _, err := Target(write(t, base+line)); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: got %v, want %q", line, err, want)
		}
	}
}
