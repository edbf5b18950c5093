package command

import (
	"encoding/json"
	"path"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/internal/diagnose/failedrun"
)

// An editor uses the first rule that matches, both to find a source and to set a breakpoint.
func TestLaunchConfigurationMapsPathsBothWays(t *testing.T) {
	for _, goroot := range []string{"/usr/local/go/src", "/mod/golang.org/toolchain@v0.0.1-go1.26.8.linux-amd64/src"} {
		rules := []failedrun.PathRule{
			{Prefix: "github.com/BurntSushi/toml@v1.0.0", Dir: "/mod/github.com/!burnt!sushi/toml@v1.0.0"},
			{Prefix: "example.com/store/api@v1.0.0", Dir: "/mod/example.com/store/api@v1.0.0"},
			{Prefix: "golang.org/x/sys@v0.1.0", Dir: "/mod/golang.org/x/sys@v0.1.0"},
			{Prefix: "go.etcd.io/bbolt@v1.0.0", Dir: "/mod/go.etcd.io/bbolt@v1.0.0"},
			{Prefix: "go.etcd.io/raft@v1.0.0", Dir: "/mod/go.etcd.io/raft@v1.0.0"},
			{Prefix: "github.com/a/b@v1.0.0", Dir: "/mod/github.com/a/b@v1.0.0"},
			{Prefix: "example.com/store", Dir: "/home/store"},
			{Dir: goroot},
		}
		var entry struct {
			Paths []struct {
				From string `json:"from"`
				To   string `json:"to"`
			} `json:"substitutePath"`
		}
		if err := json.Unmarshal((&debugFlags{listen: "127.0.0.1:1"}).launchConfiguration(rules), &entry); err != nil {
			t.Fatal(err)
		}
		if len(entry.Paths) != len(rules)-1 {
			t.Errorf("want one rule for go.etcd.io in %v", entry.Paths)
		}
		substitute := func(file string, toEditor bool) string {
			for _, rule := range entry.Paths {
				from, to := rule.From, rule.To
				if toEditor {
					from, to = to, from
				}
				if rest, found := strings.CutPrefix(file, from+"/"); found || from == "" {
					return path.Join(to, rest)
				}
			}
			return file
		}
		for _, rule := range rules {
			compiled, source := path.Join(rule.Prefix, "net/a.go"), path.Join(rule.Dir, "net/a.go")
			if found, set := substitute(compiled, true), substitute(source, false); found != source || set != compiled {
				t.Errorf("%s maps to %s, and %s to %s", compiled, found, source, set)
			}
		}
	}
}
