package files

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/syscalls"
	"github.com/rashomon-io/rashomon/internal/worlds"
)

func TestPowerLossKeepsOnlyWhatWasSynced(t *testing.T) {
	type files = map[string]string
	durable := files{"old": "old", "new": "text"}
	for name, test := range map[string]struct {
		after func(p *process, fd int)
		want  files
	}{
		"no sync":   {func(*process, int) {}, files{"old": "old"}},
		"fsync":     {func(p *process, fd int) { p.must(unix.SYS_FSYNC, fd) }, durable},
		"fdatasync": {func(p *process, fd int) { p.must(unix.SYS_FDATASYNC, fd) }, durable},
		"syncfs":    {func(p *process, fd int) { p.must(unix.SYS_SYNCFS, fd) }, durable},
		"sync":      {func(p *process, _ int) { p.must(unix.SYS_SYNC) }, durable},
		"sync_file_range": {func(p *process, fd int) {
			p.must(unix.SYS_SYNC_FILE_RANGE, fd, 0, 0, unix.SYNC_FILE_RANGE_WRITE_AND_WAIT)
		}, files{"old": "old"}},
		"directory":       {func(p *process, _ int) { p.must(unix.SYS_FSYNC, p.open(".", 0)) }, files{"old": "old", "new": ""}},
		"ancestor":        {func(p *process, _ int) { p.must(unix.SYS_FSYNC, p.open("..", 0)) }, files{"old": "old"}},
		"temporary file":  {func(p *process, _ int) { p.must(unix.SYS_FSYNC, p.append(tempPath+"/file", "x")) }, files{"old": "old"}},
		"kill, then sync": {func(p *process, _ int) { p.restart(); p.must(unix.SYS_FSYNC, p.open("new", 0)) }, durable},
		"O_DSYNC": {func(p *process, _ int) {
			p.must(unix.SYS_WRITE, p.open("new", unix.O_WRONLY|unix.O_DSYNC), []byte("n"))
		}, files{"old": "old", "new": "next"}},
		"replace": {func(p *process, fd int) {
			p.must(unix.SYS_FSYNC, fd)
			p.append("old", " and more")
			p.must(unix.SYS_RENAMEAT, cwd, "new", cwd, "old")
		}, durable},
	} {
		t.Run(name, func(t *testing.T) {
			p := newProcess(t, 1)
			p.must(unix.SYS_FSYNC, p.append("old", "old"))
			test.after(p, p.append("new", "text"))
			p.restart(cluster.Unsynced)
			p.wantTree(test.want)
		})
	}
}

func TestSeedDeterminesDamage(t *testing.T) {
	text := strings.Repeat("x", 64*worlds.Sector)
	for _, fault := range []cluster.Harm{cluster.Torn, cluster.Flipped, cluster.Truncated} {
		damage := func(seed uint64) map[string]string {
			p := newProcess(t, seed)
			for _, name := range []string{"a", "b", "c"} {
				p.must(unix.SYS_FSYNC, p.append(name, ""))
				p.append(name, text)
			}
			p.restart(fault)
			return p.tree(cwd)
		}
		first := damage(1)
		if maps.Equal(first, map[string]string{"a": text, "b": text, "c": text}) {
			t.Errorf("%s changed nothing", fault)
		}
		if !maps.Equal(first, damage(1)) || maps.Equal(first, damage(2)) {
			t.Errorf("the effect of %s does not follow the seed", fault)
		}
	}
}

func TestLastingFaults(t *testing.T) {
	for fault, failing := range map[cluster.Harm]string{
		cluster.Unharmed:    "",
		cluster.ReadErrors:  "read",
		cluster.SyncErrors:  "fsync dirsync syncfs",
		cluster.Full:        "extend fallocate create mkdir",
		cluster.WriteErrors: "overwrite extend fallocate truncate chmod create mkdir rename unlink fsync dirsync syncfs",
	} {
		p := newProcess(t, 1)
		fd, dir := p.open("file", unix.O_RDWR|unix.O_CREAT), p.open(".", 0)
		p.must(unix.SYS_WRITE, fd, []byte("text"))
		p.append("other", "")
		p.check(p.disk.Harm(fault))
		try := func(name string, trap uintptr, args ...any) {
			t.Helper()
			var want error
			if slices.Contains(strings.Fields(failing), name) {
				want = unix.EIO
				if fault == cluster.Full {
					want = unix.ENOSPC
				}
			}
			if _, err := p.call(trap, args...); err != want {
				t.Errorf("%s under %q: got %v, want %v", name, fault, err, want)
			}
		}
		try("read", unix.SYS_PREAD64, fd, make([]byte, 4), 0)
		try("overwrite", unix.SYS_PWRITE64, fd, []byte("n"), 0)
		try("extend", unix.SYS_PWRITE64, fd, []byte("n"), blockSize)
		try("fallocate", unix.SYS_FALLOCATE, fd, 0, 0, 1<<20)
		try("truncate", unix.SYS_TRUNCATE, "file", 2)
		try("chmod", unix.SYS_FCHMOD, fd, 0o600)
		try("create", unix.SYS_OPENAT, cwd, "new", unix.O_CREAT, 0o600)
		try("mkdir", unix.SYS_MKDIRAT, cwd, "dir", 0o700)
		try("rename", unix.SYS_RENAMEAT, cwd, "file", cwd, "renamed")
		try("unlink", unix.SYS_UNLINKAT, cwd, "other", 0)
		try("fsync", unix.SYS_FSYNC, fd)
		try("dirsync", unix.SYS_FSYNC, dir)
		try("syncfs", unix.SYS_SYNCFS, fd)
		p.append(tempPath+"/file", "faults do not apply here")

		var stat unix.Statfs_t
		p.must(unix.SYS_STATFS, dataPath, &stat)
		if (stat.Bavail == 0) != (fault == cluster.Full) {
			t.Errorf("%d blocks are free under %q", stat.Bavail, fault)
		}
		if got, want := p.disk.Usage().Failed, len(strings.Fields(failing)); int(got) != want {
			t.Errorf("%d failures were counted under %q, want %d", got, fault, want)
		}
	}
}

func TestFailedSyncIsNotRepeated(t *testing.T) {
	p := newProcess(t, 1)
	fd := p.open("file", unix.O_RDWR|unix.O_CREAT)
	p.must(unix.SYS_PWRITE64, fd, []byte("old"), 0)
	p.must(unix.SYS_FSYNC, fd)
	p.must(unix.SYS_PWRITE64, fd, []byte("new"), 0)
	p.check(p.disk.Harm(cluster.SyncErrors))
	p.fails(unix.EIO, unix.SYS_FSYNC, fd)
	p.check(p.disk.Harm(cluster.Unharmed))
	p.must(unix.SYS_FSYNC, fd)
	p.must(unix.SYS_PWRITE64, fd, []byte("later"), worlds.Sector)
	p.restart(cluster.Unsynced)
	p.wantTree(map[string]string{"file": "old"})
}

func TestSyncThatFailsAtItsSiteIsNotRepeated(t *testing.T) {
	wantOutcomes(t, func(p *process) string {
		fd := p.durable("file", "old")
		p.must(unix.SYS_PWRITE64, fd, []byte("new"), 0)
		p.check(p.table.Fail(&syscalls.Call{Trap: unix.SYS_FSYNC, Args: [6]uintptr{uintptr(fd)}}))
		p.must(unix.SYS_FSYNC, fd)
		cached := p.readFile(cwd, "file")
		p.restart(cluster.Unsynced)
		return cached + ", then " + p.readFile(cwd, "file")
	}, "new, then old", "old, then old")
}

func TestSyncTakesEffectAfterItsDuration(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newProcess(t, 1)
		p.syncTime = time.Millisecond
		fd, start := p.append("file", "text"), time.Now()
		go func() {
			time.Sleep(p.syncTime / 2)
			if syncs := p.disk.Usage().Syncs; syncs != 0 {
				t.Errorf("%d syncs have finished early", syncs)
			}
			p.must(unix.SYS_CLOSE, fd)
		}()
		p.must(unix.SYS_FSYNC, fd)
		if took := time.Since(start); took != p.syncTime {
			t.Errorf("a sync took %v, want %v", took, p.syncTime)
		}
		p.restart(cluster.Unsynced, cluster.SlowSyncs)
		p.wantTree(map[string]string{"file": "text"})
		p.must(unix.SYS_FSYNC, p.open("file", 0))
		if took, usage := time.Since(start), p.disk.Usage(); took < 12*time.Millisecond || usage.Delayed != 1 {
			t.Errorf("with a slow sync, %v passed and %d syncs were delayed", took, usage.Delayed)
		}
	})
}

func TestFaultsSpareEvidence(t *testing.T) {
	const evidence = "trace" + cluster.EvidenceSuffix
	p, want := newProcess(t, 1), ""
	for _, fault := range []cluster.Harm{
		cluster.Saved, cluster.Unsynced, cluster.Torn, cluster.Flipped, cluster.Truncated, cluster.RolledBack,
		cluster.ReadErrors, cluster.WriteErrors, cluster.SyncErrors, cluster.Full, cluster.Unharmed,
	} {
		p.must(unix.SYS_FSYNC, p.append(evidence, string(fault)))
		want += string(fault)
		p.restart(fault)
		p.wantTree(map[string]string{evidence: want})
	}
	p.fails(unix.EXDEV, unix.SYS_RENAMEAT, cwd, evidence, cwd, "other")
	p.fails(unix.EXDEV, unix.SYS_LINKAT, cwd, evidence, cwd, "other", 0)
	p.fails(unix.EPERM, unix.SYS_MKDIRAT, cwd, "dir"+cluster.EvidenceSuffix, 0o700)
	p.must(unix.SYS_UNLINKAT, cwd, evidence, 0)
	if got := p.disk.Usage().DiskActivity; got != (worlds.DiskActivity{}) {
		t.Errorf("activity is %+v, want none", got)
	}
}

// This is what etcd does to its log. Reading the zeros would take many minutes.
func TestPreallocatedSpaceIsNeverRead(t *testing.T) {
	const size = maxLength / 4
	p := newProcess(t, 1)
	fd := p.append("wal", "record")
	p.must(unix.SYS_FALLOCATE, fd, 0, 0, size)
	p.must(unix.SYS_FSYNC, fd)
	p.restart(cluster.Saved)
	fd = p.open("wal", unix.O_RDWR)
	p.must(unix.SYS_FTRUNCATE, fd, 3)
	p.must(unix.SYS_FALLOCATE, fd, 0, 0, size)
	p.restart(cluster.Torn, cluster.Flipped, cluster.RolledBack)

	dir := t.TempDir()
	p.check(p.disk.Collect(t.Context(), dir, nil))
	collected, start := realProcess(t), make([]byte, 8)
	fd = collected.open(filepath.Join(dir, "wal"), 0)
	defer collected.must(unix.SYS_CLOSE, fd)
	collected.must(unix.SYS_READ, fd, start)
	if got := collected.stat(cwd, filepath.Join(dir, "wal")).Size; got != size || string(start) != "record\x00\x00" {
		t.Errorf("the copy has %d bytes and starts with %q", got, start)
	}
}

func TestProgramFilesUsageAndCollect(t *testing.T) {
	p := newProcess(t, 1)
	program := cluster.Program{Files: map[string][]byte{"conf/node": []byte("given")}, DataDirs: []string{dataPath + "/db", "/var/db"}}
	p.append("before", "unchanged since the first reading")
	p.disk.Usage()
	p.table.Release()
	p.start(program)
	p.restart(cluster.Unsynced)
	p.append("conf/node", " and changed")
	p.append(tempPath+"/scratch", "x")
	p.append("log", "12345")
	p.disk.Usage()
	p.must(unix.SYS_TRUNCATE, "log", 2)
	usage := p.disk.Usage()
	if !maps.Equal(usage.Changed, map[string]int64{"log": 5}) || !slices.Equal(usage.Outside, []string{"/var/db"}) {
		t.Errorf("got changed files %v and outside directories %v", usage.Changed, usage.Outside)
	}

	dir := t.TempDir()
	p.check(p.disk.Collect(t.Context(), dir, []string{"conf/*"}))
	text, err := os.ReadFile(filepath.Join(dir, "conf/node"))
	if entries, _ := os.ReadDir(dir); string(text) != "given and changed" || len(entries) != 1 {
		t.Errorf("collected %v, with the text %q, %v", entries, text, err)
	}

	p.table.Release()
	p.start(program)
	p.wantTree(map[string]string{"conf/": "", "conf/node": "given", "log": "12"})
	if left := p.list(cwd, tempPath); len(left) > 0 {
		t.Errorf("the temporary directory holds %v after a restart", left)
	}
	for _, name := range []string{"/etc/conf", "../conf", "conf", "log/conf"} {
		if _, err := p.disk.Start(cluster.Program{Files: map[string][]byte{name: nil}}, nil, nil); err == nil {
			t.Errorf("the program file %s was accepted", name)
		}
	}
}
