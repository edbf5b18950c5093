package programs

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/rashomon-io/rashomon/internal/testtier"
)

// PostgreSQL needs its empty directories, the mode of its data directory, and the link to its log.
func TestPostgresOpensSavedData(t *testing.T) {
	const postgres, nobody = "/usr/lib/postgresql/15/bin/postgres", 65534
	testtier.RealTime(t, "runs PostgreSQL")
	for _, world := range []string{"sim", "netns", "docker"} {
		t.Run(world, func(t *testing.T) {
			p := newProject(t, postgres)
			p.run("run postgres.yaml --nodes 1 --nemesis none --seed 1 --workload register --rate 10 --duration 1s --dir failed --world "+world, "copying the nodes' data|FAIL")
			data := filepath.Join(p.dir, "failed/data/n1/pg")
			p.must(os.Remove(filepath.Join(data, "postmaster.pid"))) // Its number may be in use on this machine.

			server := exec.CommandContext(t.Context(), postgres, "--single", "-D", data, "postgres")
			server.Dir, server.Stdin = p.dir, strings.NewReader("SELECT note FROM saved\n")
			if os.Getuid() == 0 { // PostgreSQL refuses to run as root.
				p.must(os.Chmod(filepath.Dir(p.dir), 0o755))
				p.must(exec.Command("chown", "-R", fmt.Sprint(nobody), p.dir).Run())
				server.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: nobody, Gid: nobody}}
			}
			output, err := server.CombinedOutput()
			if err != nil || !strings.Contains(string(output), `note = "before the failure"`) {
				t.Errorf("PostgreSQL did not return the row: %v\n%s", err, output)
			}
		})
	}
}
