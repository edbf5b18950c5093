//go:build linux

package zookeeper

import (
	"flag"
	"os"
	"os/exec"
	"strings"
	"testing"
)

var onExt4 = flag.Bool("ext4", false, "keep the follower's data in an ext4 image, and let the kernel decide what a power loss drops (needs root)")

// A disk holds a follower's data directory.
type disk interface {
	// writeBack makes everything that was written so far durable.
	writeBack()
	// losePower drops writes that are not durable. The follower must have exited.
	losePower()
}

func newDisk(follower *server) disk {
	if *onExt4 {
		return newExt4Disk(follower)
	}
	return &tracedDisk{server: follower}
}

// A tracedDisk undoes the writes to the first log file, unless strace has seen the file synced since.
type tracedDisk struct {
	*server
	durable string // the content of the file at writeBack
}

func (d *tracedDisk) writeBack() { d.durable = d.read(firstLog) }

func (d *tracedDisk) losePower() {
	if !strings.Contains(d.read(syncsAfterRestart), firstLog+">") {
		d.write(firstLog, d.durable)
	}
}

// An ext4Disk is a mounted image. A copy of the image has only what the kernel has written to the device. Linux
// writes dirty pages back after 30 s by default, so the bug shows only if the test reaches the power loss sooner.
type ext4Disk struct{ *server }

func newExt4Disk(s *server) ext4Disk {
	must(s.t, os.Rename(s.path("data"), s.path("initial")))
	must(s.t, os.Mkdir(s.path("data"), 0o700))
	run(s.t, "mkfs.ext4", "-q", "-b", "4096", "-d", s.path("initial"), s.path("image"), "64M")
	run(s.t, "mount", "-o", "loop", s.path("image"), s.path("data"))
	s.t.Cleanup(func() { run(s.t, "umount", s.path("data")) })
	return ext4Disk{s}
}

func (d ext4Disk) writeBack() { run(d.t, "sync", "--file-system", d.path("data")) }

func (d ext4Disk) losePower() {
	run(d.t, "cp", d.path("image"), d.path("copy"))
	run(d.t, "umount", d.path("data"))
	run(d.t, "mount", "-o", "loop", d.path("copy"), d.path("data"))
}

func run(t *testing.T, program string, args ...string) {
	t.Helper()
	if output, err := exec.Command(program, args...).CombinedOutput(); err != nil {
		t.Fatalf("%s: %v\n%s", program, err, output)
	}
}
