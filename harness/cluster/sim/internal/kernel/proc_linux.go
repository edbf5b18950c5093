package kernel

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/files"
	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/sockets"
)

// Root is the parent of the directories that nodes see. Nothing can be created there for real, so code outside a node that
// uses Place.Data fails and leaves nothing behind.
const Root = "/proc/rashomon"

// Uptime is how long a node's machine has been running when a process starts.
const Uptime = time.Hour

// These files are read by the libraries that export metrics, or that size thread pools and caches. Real numbers would
// differ between runs, so they describe an idle container. Expand replaces the words in braces.
var procFiles = [...][2]string{
	{"/proc/cpuinfo", "{processors}"},
	{"/proc/diskstats", " 254 0 vda 0 0 0 0 0 0 0 0 0 0 0\n"},
	{"/proc/filesystems", "nodev\tproc\nnodev\tcgroup2\n\text4\n"},
	{"/proc/loadavg", "0.00 0.00 0.00 1/1 {pid}\n"},
	{"/proc/meminfo", "MemTotal: {total} kB\nMemFree: {free} kB\nMemAvailable: {free} kB\nBuffers: 0 kB\nCached: 0 kB\nSwapTotal: 0 kB\nSwapFree: 0 kB\n"},
	{"/proc/stat", "{times}ctxt 0\nbtime {boot}\nprocesses 1\nprocs_running 1\nprocs_blocked 0\n"},
	{"/proc/uptime", "{uptime} {uptime}\n"},
	{"/proc/version", "Linux version " + kernelRelease + "\n"},
	{"/proc/vmstat", "pgpgin 0\npgpgout 0\npswpin 0\npswpout 0\npgfault 0\npgmajfault 0\n"},
	{"/proc/self/cgroup", "0::/\n"},
	{"/proc/self/cmdline", "{args}"},
	{"/proc/self/comm", "{name}\n"},
	{"/proc/self/io", "rchar: 0\nwchar: 0\nsyscr: 0\nsyscw: 0\nread_bytes: 0\nwrite_bytes: 0\ncancelled_write_bytes: 0\n"},
	{"/proc/self/limits", "Limit                     Soft Limit           Hard Limit           Units     \n" +
		"Max processes             unlimited            unlimited            processes \n" +
		"Max open files            1048576              1048576              files     \n" +
		"Max address space         unlimited            unlimited            bytes     \n"},
	{"/proc/self/mountinfo", "1 0 254:0 / / rw - ext4 /dev/vda rw\n2 1 0:2 / /sys/fs/cgroup ro - cgroup2 cgroup rw\n"},
	{"/proc/self/mounts", "/dev/vda / ext4 rw 0 0\ncgroup /sys/fs/cgroup cgroup2 ro 0 0\n"},
	{"/proc/self/stat", "{pid} ({name}) R 2 {pid} {pid} 0 -1 0 0 0 0 0 0 0 0 0 20 0 1 0 360000 1073741824 4096 18446744073709551615" +
		" 0 0 0 0 0 0 0 0 0 0 0 0 17 0 0 0 0 0 0 0 0 0 0 0 0 0 0\n"},
	{"/proc/self/statm", "262144 4096 0 0 0 4096 0\n"},
	{"/proc/self/status", "Name:\t{name}\nState:\tR (running)\nTgid:\t{pid}\nPid:\t{pid}\nPPid:\t2\nTracerPid:\t0\nUid:{uids}\nGid:{gids}\n" +
		MemoryStatus +
		"Threads:\t1\nCapInh:\t0000000000000000\nCapPrm:\t0000000000000000\nCapEff:\t0000000000000000\nCpus_allowed_list:\t0-3\n"},
	{"/proc/self/net/dev", "Inter-|   Receive |  Transmit\n face |bytes packets errs drop fifo frame compressed multicast|bytes packets errs drop fifo colls carrier compressed\n" +
		"    lo: 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0\n  eth0: 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0\n"},
	{"/proc/self/net/netstat", "IpExt: InOctets OutOctets\nIpExt: 0 0\n"},
	{"/proc/self/net/route", "{routes}"},
	{"/proc/sys/fs/file-max", "1048576\n"},
	{"/proc/sys/kernel/hostname", "{host}\n"},
	{"/proc/sys/kernel/osrelease", kernelRelease + "\n"},
	{"/proc/sys/kernel/random/boot_id", "{boot_id}\n"},
	{"/proc/sys/net/core/somaxconn", "4096\n"},
	{"/proc/sys/vm/max_map_count", "1048576\n"},
	{"/proc/sys/vm/overcommit_memory", "0\n"},
	{"/sys/devices/system/cpu/online", "0-3\n"},
	{"/sys/devices/system/cpu/possible", "0-3\n"},
	{"/sys/devices/system/cpu/present", "0-3\n"},
	{"/sys/fs/cgroup/cgroup.controllers", "cpu memory\n"},
	{"/sys/fs/cgroup/cpu.max", "max 100000\n"},
	{"/sys/fs/cgroup/memory.current", "16777216\n"},
	{"/sys/fs/cgroup/memory.max", "{memory}\n"},
}

// MemoryStatus has the lines about memory in /proc/self/status.
const MemoryStatus = "VmPeak:\t1048576 kB\nVmSize:\t1048576 kB\nVmHWM:\t16384 kB\nVmRSS:\t16384 kB\nRssAnon:\t16384 kB\nRssFile:\t0 kB\nRssShmem:\t0 kB\nVmSwap:\t0 kB\n"

// residentKiB is the memory that procFiles say a process uses.
const residentKiB = 16384

func (p *Process) procLink() string { return fmt.Sprint("/proc/", p.config.PID) }

// PublishProc creates the files in /proc and /sys, with this process as /proc/self.
func (p *Process) PublishProc(name string, args []string) {
	p.name, p.config.Args = [16]byte{}, args
	copy(p.name[:len(p.name)-1], name)
	files := p.config.Files
	for _, file := range procFiles {
		files.Publish(file[0], func() string { return p.expand(file[1]) })
	}
	for _, link := range [...][2]string{
		{p.procLink(), "self"}, {"/proc/mounts", "self/mounts"}, {"/proc/net", "self/net"}, {"/proc/self/exe", "/usr/local/bin/" + name},
		{"/proc/self/fd/0", "/dev/stdin"}, {"/proc/self/fd/1", "/dev/stdout"}, {"/proc/self/fd/2", "/dev/stderr"},
	} {
		files.PublishLink(link[0], link[1])
	}
}

// PublishMachine is like PublishProc for a tracer, which describes each process itself.
func (p *Process) PublishMachine(cpuFlags string) {
	table := p.config.Files
	for _, file := range procFiles {
		if !strings.HasPrefix(file[0], "/proc/self/") {
			table.Publish(file[0], func() string { return p.expand(file[1]) })
		}
	}
	table.Publish("/proc/cpuinfo", func() string {
		return strings.ReplaceAll(p.expand("{processors}"), "\n\n", "\nflags\t\t: "+cpuFlags+"\n\n")
	})
	table.PublishLink("/proc/mounts", "self/mounts")
	table.PublishLink("/proc/net", "self/net")
}

// ProcEntries returns some files of a directory that PublishProc would create.
func (p *Process) ProcEntries(dir string, names ...string) (entries []files.Entry) {
	for _, file := range procFiles {
		if name, ok := strings.CutPrefix(file[0], dir); ok && slices.Contains(names, name) {
			entries = append(entries, files.Entry{Name: name, Text: func() string { return p.expand(file[1]) }})
		}
	}
	return entries
}

// expand returns the present text of one of procFiles.
func (p *Process) expand(text string) string {
	if !strings.Contains(text, "{") {
		return text
	}
	processors, times := "", "cpu  0 0 0 400 0 0 0 0 0 0\n"
	for i := range cpus {
		processors += fmt.Sprintf("processor\t: %d\nmodel name\t: Simulated\ncpu MHz\t\t: 3000.000\nphysical id\t: 0\ncore id\t\t: %[1]d\ncpu cores\t: %d\n\n", i, cpus)
		times += fmt.Sprintf("cpu%d 0 0 0 100 0 0 0 0 0 0\n", i)
	}
	uid, gid := p.config.Files.Owner()
	uptime, id := p.uptime(), sha256.Sum256(fmt.Append(nil, p.config.Node, p.config.PID))
	return strings.NewReplacer(
		"{pid}", fmt.Sprint(p.config.PID), "{name}", unix.ByteSliceToString(p.name[:]), "{args}", strings.Join(p.config.Args, "\x00")+"\x00",
		"{uids}", strings.Repeat(fmt.Sprint("\t", uid), 4), "{gids}", strings.Repeat(fmt.Sprint("\t", gid), 4),
		"{host}", cmp.Or(p.config.Host, p.config.Node), "{processors}", processors, "{times}", times, "{routes}", sockets.Routes(),
		"{memory}", fmt.Sprint(p.config.Memory), "{total}", fmt.Sprint(p.config.Memory>>10), "{free}", fmt.Sprint(max(p.config.Memory>>10-residentKiB, 0)),
		"{uptime}", fmt.Sprintf("%.2f", uptime.Seconds()), "{boot}", fmt.Sprint((p.clock(unix.CLOCK_REALTIME)-int64(uptime))/int64(time.Second)),
		"{boot_id}", fmt.Sprintf("%x-%x-%x-%x-%x", id[:4], id[4:6], id[6:8], id[8:10], id[10:16]),
	).Replace(text)
}

func (p *Process) uptime() time.Duration { return Uptime + time.Since(p.started) }
