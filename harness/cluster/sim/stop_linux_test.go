//go:build amd64 || arm64

package sim

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"testing"
	"time"
	"unsafe"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

func TestMainStops(t *testing.T) {
	main := func(place cluster.Place) error {
		terminated := make(chan os.Signal, 1)
		if place.Node != "n1" {
			signal.Notify(terminated, syscall.SIGTERM)
		}
		<-terminated
		switch place.Node {
		case "n3":
			time.Sleep(time.Hour)
		case "n4":
			panic("during shutdown")
		case "n5": // as etcd does
			signal.Stop(terminated)
			var defaultAction [4]uint64
			_, _, _ = syscall.Syscall6(syscall.SYS_RT_SIGACTION, uintptr(syscall.SIGTERM), uintptr(unsafe.Pointer(&defaultAction)), 0, 8, 0, 0)
			return syscall.Kill(os.Getpid(), syscall.SIGTERM)
		}
		return nil
	}
	simulateMain(t, 5, main, func(t *testing.T, c *mainCluster) {
		for i, want := range []string{"signal: terminated", "exit status 0", "", "exit status 2", "signal: terminated"} {
			node := c.Nodes()[i]
			if status, err := c.Stop(t.Context(), node, time.Second); err != nil || status != want || c.State(node) != cluster.Down {
				t.Errorf("%s is %s with the status %q and the error %v, want %q", node, c.State(node), status, err, want)
			}
			must(t, c.Start(t.Context(), node))
		}
		if log := c.log(t, "n4"); !strings.Contains(log, "panic: during shutdown") {
			t.Errorf("n4 logged:\n%s", log)
		}
	})
}

func TestProgramStops(t *testing.T) {
	// The program ignores the first SIGTERM, and dies of the second.
	programTest{pkg: goProgram, behavior: "signals", nodes: 2, act: func(ctx context.Context, s *simulation) error {
		err := s.Signal(ctx, "n2", "", syscall.SIGTERM)
		first, err1 := s.Stop(ctx, "n1", time.Second)
		second, err2 := s.Stop(ctx, "n2", time.Second)
		if first != "" || second != "signal: terminated" {
			return fmt.Errorf("got the statuses %q and %q", first, second)
		}
		return errors.Join(err, err1, err2)
	}}.run(t).want(t, "got terminated\n")
}
