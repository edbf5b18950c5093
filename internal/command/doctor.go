package command

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/claimed"
	"github.com/rashomon-io/rashomon/internal/base/live"
	"github.com/rashomon-io/rashomon/internal/build/gobuild"
	"github.com/rashomon-io/rashomon/internal/node/worldrules"
)

// doctorFiles are a store for one client, and its target file.
var doctorFiles = map[string]string{
	"go.mod":     "module store\n\ngo 1.27.0\n",
	"store.yaml": `{name: store, go: ., args: ["{{.Listen}}", "{{.Data}}"], client: {read: {http: "GET /{{.Key}}"}, write: {http: "PUT /{{.Key}}", body: "{{.Value}}"}}}`,
	"main.go": `package main
import ("io"; "net/http"; "os")
func main() {
	http.Handle("GET /", http.FileServer(http.Dir(os.Args[2])))
	http.HandleFunc("PUT /", func(_ http.ResponseWriter, r *http.Request) { b, _ := io.ReadAll(r.Body); os.WriteFile(os.Args[2]+r.URL.Path, b, 0o600) })
	panic(http.ListenAndServe(os.Args[1], nil))
}`,
}

// diagnosePackage says whether a Go package runs in the simulation. What needs no compiler is checked first.
func diagnosePackage(ctx context.Context, quick bool, progress io.Writer) string {
	target := worldrules.Target{Package: true, Simulate: true, Obstacle: gobuild.SimulationObstacle(cluster.Program{})}
	_, obstacle, _ := worldrules.Host.Choose(target, "") // a default is never an error
	switch {
	case obstacle != "":
		return "no: " + obstacle
	case lacksSeccomp():
		return "no: seccomp filters are unavailable, as under Rosetta and user-mode QEMU; use a container of the machine's own architecture"
	case quick:
		return "not tried"
	}
	fmt.Fprintln(progress, "world sim: trying a small Go server; the first time, this compiles for minutes (--quick skips it)")
	defer live.To(progress).Time("world sim", "%.0f s so far …")()
	if err := tryPackage(ctx); err != nil {
		return "no: " + err.Error()
	}
	return "yes"
}

// tryPackage has this command run a simulated trial of doctorFiles.
func tryPackage(ctx context.Context) error {
	self, err := os.Executable()
	if err != nil {
		return err
	}
	dir, err := claimed.Temp("", "rashomon-doctor-")
	if err != nil {
		return err
	}
	defer dir.Remove()
	for name, text := range doctorFiles {
		if err := os.WriteFile(filepath.Join(dir.Path, name), []byte(text), 0o600); err != nil {
			return err
		}
	}
	run := exec.CommandContext(ctx, self, "run", filepath.Join(dir.Path, "store.yaml"), "--dir", filepath.Join(dir.Path, "run"),
		"--world=sim", "--nodes=1", "--concurrency=1", "--nemesis=none", "--duration=2s", "--seed=1")
	run.Cancel = func() error { return run.Process.Signal(syscall.SIGTERM) } // so that it stops its compilers
	if output, err := run.CombinedOutput(); err != nil {
		return fmt.Errorf("%w: %s", err, strings.Join(strings.Fields(string(output)), " "))
	}
	return nil
}
