package process

import (
	"context"
	"errors"
	"io"
	"syscall"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/worlds"
)

const mountScript = ""

var errNoDisks = errors.New("disk faults in the process world require Linux; use --world docker or --world sim")

func lackOfDisks() error               { return errNoDisks }
func ownMounts(_ *syscall.SysProcAttr) {}

// A disk cannot be had.
type disk struct{}

func newDisk(string) *disk { return nil }

func (*disk) serve(context.Context, int, io.Writer) error { return errNoDisks }
func (*disk) Harm(cluster.Harm) error                     { return errNoDisks }
func (*disk) Activity() worlds.DiskActivity               { return worlds.DiskActivity{} }
func (*disk) Lost() []string                              { return nil }
func (*disk) Close()                                      {}
