package files

import (
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

func TestUnnamedFileNeedsBothSyncs(t *testing.T) {
	p := newProcess(t, 1)
	publish := func(name string, syncsData bool) {
		fd := p.open(".", unix.O_TMPFILE|unix.O_RDWR)
		p.must(unix.SYS_WRITE, fd, []byte("data"))
		if syncsData {
			p.must(unix.SYS_FSYNC, fd)
		}
		p.must(unix.SYS_LINKAT, fd, "", cwd, name, unix.AT_EMPTY_PATH)
		p.must(unix.SYS_CLOSE, fd)
	}
	publish("both", true)
	publish("only name", false)
	p.must(unix.SYS_FSYNC, p.open(".", unix.O_RDONLY))
	publish("only data", true)
	p.restart(cluster.Unsynced)
	p.wantTree(map[string]string{"both": "data", "only name": ""})
}

func TestCollapseRange(t *testing.T) {
	p := newProcess(t, 1)
	first, rest := strings.Repeat("a", blockSize), strings.Repeat("cde", scanSize)
	fd := p.durable("log", first+strings.Repeat("b", blockSize)+rest)
	p.fails(unix.EINVAL, unix.SYS_FALLOCATE, fd, unix.FALLOC_FL_COLLAPSE_RANGE, 1, blockSize)
	p.fails(unix.EINVAL, unix.SYS_FALLOCATE, fd, unix.FALLOC_FL_COLLAPSE_RANGE, 2*blockSize, len(rest))
	p.must(unix.SYS_FALLOCATE, fd, unix.FALLOC_FL_COLLAPSE_RANGE, blockSize, blockSize)
	p.restart(cluster.Unsynced)
	if got := p.readFile(cwd, "log"); got != first+rest {
		t.Errorf("the file has %d bytes, of which %d were to be removed", len(got), strings.Count(got, "b"))
	}
}

func TestPublishedFileIsEditableOnlyInAnImage(t *testing.T) {
	p := newProcess(t, 1)
	text := func(edits Edits) string {
		if edits.Cleared {
			return edits.Added
		}
		return "generated" + edits.Added
	}
	p.table.PublishEditable("/etc/hosts", text)
	p.fails(unix.EROFS, unix.SYS_OPENAT, cwd, "/etc/hosts", unix.O_WRONLY)

	d := diskAt(t, "/data")
	p.check(d.MountImage(nil, nil))
	p.table = d.Join(nil, nil)
	p.table.PublishEditable("/etc/hosts", text)
	p.append("/etc/hosts", " added")
	appended := p.readFile(cwd, "/etc/hosts")
	p.must(unix.SYS_WRITE, p.open("/etc/hosts", unix.O_WRONLY|unix.O_TRUNC), []byte("new"))
	if replaced := p.readFile(cwd, "/etc/hosts"); appended != "generated added" || replaced != "new" {
		t.Errorf("the file had %q, and then %q", appended, replaced)
	}
}
