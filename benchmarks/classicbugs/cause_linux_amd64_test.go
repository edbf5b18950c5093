package classicbugs

import (
	"path/filepath"
	"regexp"
	"testing"

	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/internal/trial/cause"
)

// Each hunt also injects events that have nothing to do with its bug.
func TestNeededEvents(t *testing.T) {
	testtier.Full(t, "builds the command and two servers for the simulation")
	binary := buildCommand(t)
	staleCache, err := filepath.Abs("testdata/stalecache/stalecache.yaml")
	if err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		args []string
		want string
	}{
		"lost write": {
			[]string{target(t, "engine=files,bug=rename-without-sync"), "--nemesis=powerloss:all:unsynced:for=50ms,clock", "--value-size=64", "--rate=100"},
			`^power loss of n1 at [\d.]+ s, which lost an unsynced change to n1's file "\S+": \d+ bytes written by main\.\S+ \(files\.go:\d+\)$`,
		},
		"goroutine delay": {
			[]string{staleCache, "--nemesis=clock", "--rate=1000", "--concurrency=12"},
			`^a goroutine of n1 delayed by [\d.]+ ms at [\d.]+ s, before the lock in main\.get \(main\.go:24\)$`,
		},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			output, _ := execute(t, binary, dir, append([]string{
				"hunt", "--workload=register", "--nodes=1", "--interval=200ms", "--warmup=200ms", "--duration=1s", "--recovery=200ms", "--settle-timeout=1s", "--seed=1", "--seeds=60", "--parallel=1",
			}, c.args...)...)
			var causes []cause.Cause
			if found, _ := filepath.Glob(filepath.Join(dir, "runs", "*-register-*", cause.File)); len(found) > 0 {
				causes = cause.Read(filepath.Dir(found[0])).Causes
			}
			if len(causes) != 1 || len(causes[0].Events) != 1 || causes[0].Undecided > 0 || !regexp.MustCompile(c.want).MatchString(causes[0].Events[0].Text) {
				t.Errorf("got the causes %+v, want one event that matches %s\n%s", causes, c.want, output)
			}
		})
	}
}
