package files

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

// A crashCase makes calls in a directory that prepareCrash has set up, after "tmp" was renamed to "snap".
type crashCase struct {
	run func(c crashDir)
	// want is what powerloss:unsynced leaves: the name of that file, and the first byte of "wal".
	want string
}

// A crashDir is a directory of the simulation or of a real file system.
type crashDir struct {
	*process
	dir    int
	opened *[]int
}

func (c crashDir) open(name string, flags int) int {
	fd := c.must(unix.SYS_OPENAT, c.dir, name, flags, 0o600)
	*c.opened = append(*c.opened, fd)
	return fd
}

func (c crashDir) write(flags int, text string, at int) int {
	fd := c.open("wal", unix.O_RDWR|flags)
	c.must(unix.SYS_PWRITE64, fd, []byte(text), at)
	return fd
}

func (c crashDir) writeWith(flags int, text string, at int) {
	c.pwritev2(c.open("wal", unix.O_RDWR), []byte(text), at, flags)
}

// The blocks of "wal": two with data, a hole, a reserved one, and one that holds the last 10 bytes.
const (
	walHole     = 2 * blockSize
	walReserved = 3 * blockSize
	walLength   = 4*blockSize + 10
)

func prepareCrash(p *process, path string) crashDir {
	c := crashDir{p, p.open(path, unix.O_DIRECTORY), new([]int)}
	*c.opened = append(*c.opened, c.dir)
	wal := c.write(unix.O_CREAT, strings.Repeat("o", walHole), 0)
	c.write(0, "0123456789", walLength-10)
	c.must(unix.SYS_FALLOCATE, wal, 0, walReserved, blockSize)
	c.must(unix.SYS_WRITE, c.open("tmp", unix.O_RDWR|unix.O_CREAT), []byte("snapshot"))
	c.must(unix.SYS_MKDIRAT, c.dir, "dir", 0o700)
	c.must(unix.SYS_SYNCFS, wal)
	return c
}

func (c crashDir) rename(from, to string) { c.must(unix.SYS_RENAMEAT, c.dir, from, c.dir, to) }

// TestCrashStatesOfExt4 checks these on a real ext4.
var crashCases = map[string]crashCase{
	"no sync":                 {func(c crashDir) { c.write(0, "n", 0) }, "tmp o"},
	"overwrite and fdatasync": {func(c crashDir) { c.must(unix.SYS_FDATASYNC, c.write(0, "n", 0)) }, "tmp n"},
	"overwrite and fsync":     {func(c crashDir) { c.must(unix.SYS_FSYNC, c.write(0, "n", 0)) }, "snap n"},
	"append and fdatasync":    {func(c crashDir) { c.must(unix.SYS_FDATASYNC, c.write(0, "n", walLength)) }, "snap o"},
	"hole and fdatasync":      {func(c crashDir) { c.must(unix.SYS_FDATASYNC, c.write(0, "n", walHole)) }, "snap o"},
	"reserved and fdatasync":  {func(c crashDir) { c.must(unix.SYS_FDATASYNC, c.write(0, "n", walReserved)) }, "snap o"},
	"fsync of a clean file":   {func(c crashDir) { c.must(unix.SYS_FSYNC, c.open("wal", 0)) }, "tmp o"},
	"fsync of the file":       {func(c crashDir) { c.must(unix.SYS_FSYNC, c.open("snap", 0)) }, "snap o"},
	"fdatasync of the file":   {func(c crashDir) { c.must(unix.SYS_FDATASYNC, c.open("snap", 0)) }, "tmp o"},
	"fdatasync of a new file": {func(c crashDir) { c.must(unix.SYS_FDATASYNC, c.open("new", unix.O_CREAT)) }, "snap o"},
	"fsync of a directory":    {func(c crashDir) { c.must(unix.SYS_FSYNC, c.open("dir", 0)) }, "snap o"},
	"syncfs":                  {func(c crashDir) { c.must(unix.SYS_SYNCFS, c.write(0, "n", 0)) }, "snap n"},
	"O_DSYNC":                 {func(c crashDir) { c.write(unix.O_DSYNC, "n", 0) }, "tmp n"},
	"O_SYNC":                  {func(c crashDir) { c.write(unix.O_SYNC, "n", 0) }, "snap n"},
	"RWF_DSYNC":               {func(c crashDir) { c.writeWith(unix.RWF_DSYNC, "n", 0) }, "tmp n"},
	"RWF_SYNC":                {func(c crashDir) { c.writeWith(unix.RWF_SYNC, "n", 0) }, "snap n"},
	"O_DSYNC in the page":     {func(c crashDir) { c.write(0, "n", 0); c.write(unix.O_DSYNC, "n", 3000) }, "tmp n"},
	"O_DSYNC elsewhere":       {func(c crashDir) { c.write(0, "n", 0); c.write(unix.O_DSYNC, "n", walLength-1) }, "tmp o"},
	"O_SYNC elsewhere":        {func(c crashDir) { c.write(0, "n", 0); c.write(unix.O_SYNC, "n", walLength-1) }, "snap o"},
	"RWF_DSYNC elsewhere":     {func(c crashDir) { c.write(0, "n", 0); c.writeWith(unix.RWF_DSYNC, "n", walLength-1) }, "tmp o"},
	"chmod and fsync": {func(c crashDir) {
		c.must(unix.SYS_FCHMODAT, c.dir, "wal", 0o640)
		c.must(unix.SYS_FSYNC, c.open("wal", 0))
	}, "snap o"},
	"truncate, and fsync of another file": {func(c crashDir) {
		c.open("wal", unix.O_RDWR|unix.O_TRUNC)
		c.must(unix.SYS_FSYNC, c.open("snap", 0))
	}, "snap "},
	"zero a range and fdatasync": {func(c crashDir) {
		fd := c.open("wal", unix.O_RDWR)
		c.must(unix.SYS_FALLOCATE, fd, unix.FALLOC_FL_ZERO_RANGE, 0, blockSize)
		c.must(unix.SYS_FDATASYNC, fd)
	}, "snap \x00"},
	"exchange": {func(c crashDir) {
		c.must(unix.SYS_RENAMEAT2, c.dir, "snap", c.dir, "wal", unix.RENAME_EXCHANGE)
	}, "tmp o"},
	"exchange and fsync": {func(c crashDir) {
		c.must(unix.SYS_RENAMEAT2, c.dir, "snap", c.dir, "wal", unix.RENAME_EXCHANGE)
		c.must(unix.SYS_FSYNC, c.open("wal", 0))
	}, "snap s"},
}

// summarize describes files as crashCase.want does.
func summarize(files map[string]string) string {
	name := "tmp"
	if _, renamed := files["snap"]; renamed {
		name = "snap"
	}
	return fmt.Sprintf("%s %.1s", name, files["wal"])
}

func TestWhichSyncsCommitTheJournal(t *testing.T) {
	for name, test := range crashCases {
		p := newProcess(t, 1)
		c := prepareCrash(p, ".")
		c.rename("tmp", "snap")
		test.run(c)
		p.restart(cluster.Unsynced)
		if got := summarize(p.tree(cwd)); got != test.want {
			t.Errorf("%s: got %q, want %q", name, got, test.want)
		}
	}
}

func TestPOSIXRule(t *testing.T) {
	for name, test := range map[string]struct {
		syncs []string
		want  []string // the files that are left, and the count of committed changes that were lost
	}{
		"only the file":     {[]string{"a/file"}, []string{"a/ a/file b/ 0", "a/ a/tmp b/ 1", "a/ b/ 2"}},
		"another directory": {[]string{"b"}, []string{"a/ a/file b/ 0", "a/ a/tmp b/ 1", "a/ b/ 2"}},
		"its directory":     {[]string{"a"}, []string{"a/ a/file b/ 0"}},
	} {
		t.Run(name, func(t *testing.T) {
			wantOutcomes(t, func(p *process) string {
				p.must(unix.SYS_MKDIRAT, cwd, "a", 0o700)
				p.must(unix.SYS_MKDIRAT, cwd, "b", 0o700)
				p.must(unix.SYS_FSYNC, p.open(".", 0))
				p.must(unix.SYS_FSYNC, p.append("a/tmp", "text"))
				p.must(unix.SYS_RENAMEAT, cwd, "a/tmp", cwd, "a/file")
				for _, name := range test.syncs {
					p.must(unix.SYS_FSYNC, p.open(name, 0))
				}
				p.restart(cluster.POSIX)
				return fmt.Sprint(strings.Join(slices.Sorted(maps.Keys(p.tree(cwd))), " "), " ", p.disk.Usage().CommittedNamesLost)
			}, test.want...)
		})
	}
}

// A durable rename needs the creation of its file, although that was in a directory that is not synced.
func TestPOSIXRuleKeepsWhatADurableNameNeeds(t *testing.T) {
	wantOutcomes(t, func(p *process) string {
		p.must(unix.SYS_MKDIRAT, cwd, "a", 0o700)
		p.must(unix.SYS_FSYNC, p.open(".", 0))
		p.must(unix.SYS_FSYNC, p.append("tmp", "text"))
		p.must(unix.SYS_RENAMEAT, cwd, "tmp", cwd, "a/file")
		p.must(unix.SYS_FSYNC, p.open("a", 0))
		p.restart(cluster.POSIX)
		return fmt.Sprint(p.tree(cwd))
	}, "map[a/: a/file:text]")
}

// Whichever directories were synced, undoing the other changes leaves a tree in which each file has as
// many names as it has links.
func TestPOSIXRuleLeavesAConsistentTree(t *testing.T) {
	for seed := range uint64(*seeds) {
		p := newProcess(t, seed)
		f := newFuzzer(p, ".", seed)
		for range 400 {
			f.step()
			if dir, err := p.call(unix.SYS_OPENAT, cwd, pick(f, "a", "b", "c/a", "d/d"), unix.O_DIRECTORY); err == nil && f.random.IntN(20) == 0 {
				p.must(unix.SYS_FSYNC, dir)
			}
		}
		p.restart(cluster.POSIX)
		names := map[*inode]int{}
		for _, n := range p.disk.data.leaves() {
			names[n]++
		}
		for n, count := range names {
			if n.links != count {
				t.Errorf("seed %d: %s has %d names and %d links", seed, n.path(), count, n.links)
			}
		}
	}
}
