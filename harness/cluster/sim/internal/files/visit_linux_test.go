package files

import (
	"errors"
	"io"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

func TestVisitorOutlivesPowerLosses(t *testing.T) {
	const name = "/proc/n1/data/file"
	node, clients := diskAt(t, "/proc/n1/data"), diskAt(t, "/proc/clients/data")
	clients.Visit(node)
	visitor := clients.Join(io.Discard, io.Discard)
	defer visitor.Release()
	fd, err := visitor.open(unix.AT_FDCWD, name, unix.O_CREAT|unix.O_WRONLY|unix.O_APPEND, 0o600)
	if err != nil {
		t.Fatal(err)
	}
	write := func() error {
		_, err := visitor.write(*visitor.slot(fd), []byte("x"), atOffset)
		return err
	}
	for synced := int64(1); synced <= 3; synced++ {
		if err := errors.Join(write(), node.Harm(cluster.Synced), write(), node.Harm(cluster.Unsynced)); err != nil {
			t.Fatal(err)
		}
		own, err := node.Start(cluster.Program{}, io.Discard, io.Discard)
		if err != nil {
			t.Fatal(err)
		}
		own.Release()
		if size := node.data.child("file").size(); size != synced {
			t.Errorf("the node finds %d bytes, want %d", size, synced)
		}
	}
	if err := visitor.rename(unix.AT_FDCWD, name, unix.AT_FDCWD, "mine", 0); !errors.Is(err, unix.EXDEV) {
		t.Errorf("renaming to the visitor's disk: %v, want EXDEV", err)
	}
}
