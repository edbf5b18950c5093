package netns

import (
	"errors"
	"os"
	"slices"

	"github.com/rashomon-io/rashomon/harness/cluster/internal/agent"
	"github.com/rashomon-io/rashomon/harness/cluster/netns/internal/host"
	"github.com/rashomon-io/rashomon/internal/node/runenv"
)

const (
	// self is this binary, even if its file was replaced.
	self = "/proc/self/exe"
	// marker is the first argument of a process that has a role in a cluster.
	marker = "rashomon-netns"
)

func init() {
	if len(os.Args) < 3 || os.Args[1] != marker {
		return
	}
	os.Args = slices.Delete(os.Args, 1, 2)
	agent.Serve(map[string]func([]string) error{
		"hub":        serveHub,
		"host":       func([]string) error { return host.Serve() },
		"host-agent": func(args []string) error { return agent.Run(argument(args)) },
	})
	os.Exit(2)
}

// serveHub removes the cluster's directory once all processes are gone.
func serveHub(args []string) error {
	if err := host.Serve(); err != nil {
		return err
	}
	if argument(args) == "" {
		return errors.New("missing directory")
	}
	return os.RemoveAll(argument(args))
}

func argument(args []string) string {
	if len(args) == 0 {
		return ""
	}
	return args[0]
}

// role returns the command that runs this binary in a role.
func role(namespaces uintptr, args ...string) host.Command {
	return host.Command{Path: self, Args: append([]string{self, marker}, args...), Env: runenv.ForNodes(), Dir: "/", Namespaces: namespaces}
}
