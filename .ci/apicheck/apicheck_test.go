package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/tools/txtar"
)

const released = `
-- go.mod --
module example.com/m
go 1.27.0
-- a/a.go --
package a

const Share = 0.1

type Client interface{ Read() int }

type base struct{ ID int }

type Entry struct {
	base
	Name string
	note string
}

func (Entry) Title() string { return "" }

type Box[T any] struct{ Value T }

func (b *Box[T]) Get() T { return b.Value }

func Write(Entry) error { return nil }

func NewBox[T any]() (b Box[T]) { return b }
-- b/b.go --
package b

import (
	"math/rand/v2"

	"example.com/m/a"
)

// Dice has the method N, whose type parameter has an unexported constraint.
type Dice struct{ *rand.Rand }

func (Dice) Pick[T any](from []T) T { return from[0] }

func Latest() *a.Entry { return nil }
-- examples/one/go.mod --
module example.com/one
-- examples/one/main.go --
package main

import (
	"example.com/absent"
	"example.com/m/a"
)

func main() { absent.Use(a.Write(a.Entry{Name: "x"})) }
`

const moved = `
-- a/light/light.go --
package light

type base struct{ ID int }

type Entry struct {
	base
	Name string
}

func (Entry) Title() string { return "" }
`

func TestChanges(t *testing.T) {
	write := func(t *testing.T, archive string) *module {
		files, err := txtar.FS(txtar.Parse([]byte(archive)))
		if err != nil {
			t.Fatal(err)
		}
		dir := t.TempDir()
		if err := os.CopyFS(dir, files); err != nil {
			t.Fatal(err)
		}
		m, err := load(dir)
		if err != nil {
			t.Fatal(err)
		}
		return m
	}
	release := filepath.Join(t.TempDir(), "v1")
	if err := record(write(t, released), release); err != nil {
		t.Fatal(err)
	}
	move := []string{
		"package a\n", "package a\nimport \"example.com/m/a/light\"\n",
		"type Entry struct {", "type Entry = light.Entry\ntype unused struct {",
		"func (Entry) Title", "func (unused) Title",
	}
	for _, test := range []struct {
		name  string
		edits []string // pairs of old and new text
		added string
		want  string // part of the report; empty if the change is compatible
	}{
		{name: "additions", edits: []string{"note string", "Size int", "const Share", "func New() {}\nconst Share"}},
		{name: "moved behind an alias", edits: move, added: moved},
		{name: "moved and lost a field", edits: move, added: strings.Replace(moved, "Name string", "", 1), want: "a.Entry.Name: removed"},
		{name: "removed function", edits: []string{"func Latest", "func latest"}, want: "b.Latest: removed"},
		{name: "removed package", edits: []string{"-- b/b.go", "-- internal/b/b.go"}, want: "b.Latest: removed"},
		{name: "removed promoted field", edits: []string{"ID int", "id int"}, want: "a.Entry.ID: removed"},
		{name: "pointer receiver", edits: []string{"(Entry) Title", "(*Entry) Title"}, want: "a.Entry.Title: removed"},
		{name: "generic method", edits: []string{"Get() T", "Get(int) T"}, want: "Get: changed"},
		{name: "method with type parameters", edits: []string{"(from []T)", "(from []T, n int)"}, want: "Pick: changed"},
		{name: "interface method", edits: []string{"Read() int", "Read() int; Close()"}, want: "a.Client.Close: added"},
		{name: "not comparable", edits: []string{"note string", "note []string"}, want: "old is comparable, new is not"},
		{name: "constant", edits: []string{"0.1", "0.2"}, want: "a.Share: value changed"},
		{name: "example", edits: []string{"Write(Entry)", "Write(Entry, int)"}, want: "example examples/one/main.go:8"},
	} {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel()
			problems, err := check(write(t, strings.NewReplacer(test.edits...).Replace(released)+test.added), release)
			if err != nil {
				t.Fatal(err)
			}
			report := strings.Join(problems, "\n")
			if (report == "") != (test.want == "") || !strings.Contains(report, test.want) {
				t.Errorf("report:\n%s\nwant: %q", report, test.want)
			}
		})
	}
}
