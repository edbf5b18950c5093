//go:build !linux

package netns

import (
	"context"
	"errors"
	"os/exec"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

var errNotLinux = errors.New("the netns world requires Linux; use --world docker")

type world struct{}

func newWorld() *world { return new(world) }

func (*world) Supports(context.Context, cluster.Fault) error { return errNotLinux }

func (*world) Build(context.Context, cluster.Spec) (cluster.Cluster, error) { return nil, errNotLinux }

// A Network is a place in a cluster's network from which clients connect. There is none on this system.
type Network struct{}

// NetworkOf returns nil on this system.
func NetworkOf(string) *Network { return nil }

// Address returns its argument.
func (*Network) Address(address string) string { return address }

// Start fails on this system.
func (*Network) Start(*exec.Cmd) (kill func(), wait func() error, err error) {
	return nil, nil, errNotLinux
}
