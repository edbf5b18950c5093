package agent

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	ossignal "os/signal"
	"syscall"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/agent/vdso"
)

// Main is the agent's: it answers the requests on its standard input until that
// ends or a SIGTERM comes. Then it has undone everything, and the process must
// exit. Only what could not be undone, and what made the agent give up (a fault
// that it cannot keep in force, a panic), is an error.
func Main(args []string) error {
	shortTTL := len(args) == 1 && args[0] == shortTTLFlag
	if len(args) > 0 && !shortTTL {
		return fmt.Errorf("the agent takes no arguments but %s, got %q", shortTTLFlag, args)
	}
	return run(Data, shortTTL)
}

// shortTTLFlag makes the agent shorten the time to live of Docker's DNS answers.
const shortTTLFlag = "-short-ttl"

// Run is Main for a node whose data directory is data. If that is empty, there are no disk faults.
func Run(data string) error { return run(data, false) }

func run(data string, shortTTL bool) error {
	// A harness that is gone must not kill the agent before it has undone.
	ossignal.Ignore(syscall.SIGPIPE)
	ctx, stop := ossignal.NotifyContext(context.Background(), syscall.SIGTERM, syscall.SIGINT, syscall.SIGHUP)
	defer stop()
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)

	links, clocks, disk := newLinks(fail), vdso.New(), newDisk(data)
	restoreTTLs := func() error { return nil }
	if shortTTL {
		if restore, err := links.shortenTTLs(); err == nil {
			restoreTTLs = restore
		} else {
			fmt.Fprintf(os.Stderr, "DNS answers keep their time to live: %v\n", err)
		}
	}
	return serve(ctx, os.Stdin, os.Stdout, hands{
		links:  links.set,
		moved:  links.follow,
		reply:  links.holdReply,
		clock:  clocks.Set,
		signal: signal,
		stops:  &stops{begin: func(request SignalRequest) (func() string, error) { return terminate(ctx, request) }},
		disk:   links.withPower(disk.harm),
		bind:   disk.bind,
		activity: func(request ActivityRequest) NodeActivity {
			return NodeActivity{Packets: links.usage(request.Peers), Disk: disk.usage()}
		},
		hello: func() (means, lacks map[cluster.Fault]string) {
			means, lacks = maps.Clone(links.means), maps.Clone(links.lacks)
			means[cluster.KillFault], means[cluster.PauseFault], means[cluster.SignalFault] = "SIGKILL", "SIGSTOP", "signal"
			if lack := vdso.Lacks(); lack != "" {
				lacks[cluster.ClockFault] = lack
			} else {
				means[cluster.ClockFault] = "vDSO patch"
			}
			if disk.lack != nil {
				lacks[cluster.DiskFault] = disk.lack.Error()
			} else {
				means[cluster.DiskFault] = "FUSE"
			}
			return means, lacks
		},
		undo: func() error { return errors.Join(links.undo(), restoreTTLs(), clocks.Close(), disk.close()) },
	})
}
