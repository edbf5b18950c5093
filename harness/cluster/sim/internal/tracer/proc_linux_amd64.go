package tracer

import (
	"cmp"
	"fmt"
	"net/netip"
	"path"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/kernel"
)

// publishNetwork replaces the files through which C libraries find hosts and users, so that they ask no service. It also lists
// the listening sockets.
func (m *program) publishNetwork() {
	config, table := m.config.Kernel, m.kernel.Files()
	table.Publish("/etc/hosts", func() string { return config.Stack.Hosts() + m.config.ExtraHosts })
	for _, file := range [...][2]string{
		{"hostname", cmp.Or(config.Host, config.Node) + "\n"},
		{"resolv.conf", "nameserver 127.0.0.1\n"}, {"nsswitch.conf", "passwd: files\ngroup: files\nhosts: files\n"},
	} {
		table.Publish("/etc/"+file[0], func() string { return file[1] })
	}
	table.PublishLink("/dev/fd", "/proc/self/fd")
	table.Publish("/proc/self/net/tcp", func() string { return tcpTable(config.Stack.Listeners(config.Node), netip.Addr.Is4) })
	table.Publish("/proc/self/net/tcp6", func() string { return tcpTable(config.Stack.Listeners(config.Node), netip.Addr.Is6) })
}

// tcpTable returns the text of /proc/net/tcp for the listeners of one family. Health checks look for their ports there.
func tcpTable(listeners []netip.AddrPort, inFamily func(netip.Addr) bool) string {
	text := "  sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode\n"
	for i, listener := range slices.DeleteFunc(listeners, func(l netip.AddrPort) bool { return !inFamily(l.Addr()) }) {
		address := listener.Addr().AsSlice()
		for word := range slices.Chunk(address, 4) {
			slices.Reverse(word)
		}
		text += fmt.Sprintf("%4d: %X:%04X %X:0000 0A 00000000:00000000 00:00000000 00000000     0        0 0\n", i, address, listener.Port(), make([]byte, len(address)))
	}
	return text
}

func (p *process) procDir() string { return "/proc/" + strconv.Itoa(p.pid) }

// namedFile returns the open file that a path such as /dev/fd/3 stands for, if it has no other name. Otherwise it returns nil.
func (p *process) namedFile(name string) *openFile {
	fd := slices.Index([]string{"/dev/stdin", "/dev/stdout", "/dev/stderr"}, name)
	if fd >= 0 {
		return p.lookUp(fd)
	}
	if dir, number := path.Split(name); dir == "/dev/fd/" || dir == "/proc/self/fd/" || dir == p.procDir()+"/fd/" {
		if fd, err := strconv.Atoi(number); err == nil && p.lookUp(fd) != nil && (!p.file(fd).isFile() || p.file(fd).isOutput()) {
			return p.file(fd)
		}
	}
	return nil
}

// published identifies the process whose files were last put into /proc. Programs may share a disk, so it is global.
var published *addressSpace

// prepareProc is called before the process uses a path. The disk has only one directory for a process in /proc, so this gives
// that the files of the process that the path refers to.
func (p *process) prepareProc(name string) {
	rest, inProc := strings.CutPrefix(name, "/proc")
	if inProc && strings.HasPrefix(name, kernel.Root) || !inProc && !strings.HasPrefix(name, "/sys") && !strings.HasPrefix(name, "/dev/fd") {
		return
	}
	m, table := p.program, p.kernel.Files()
	if i := slices.IndexFunc(m.processes, func(other *process) bool { return !other.exited && strings.HasPrefix(name+"/", other.procDir()+"/") }); i >= 0 {
		p = m.processes[i]
	}
	if published != p.memory {
		p.kernel.PublishProc(p.name, p.args)
		table.PublishLink("/proc/self/exe", p.executable)
		table.Publish("/proc/self/maps", p.maps)
		published = p.memory
	}
	if strings.Contains(rest, "/cwd") {
		table.PublishLink("/proc/self/cwd", p.kernel.Files().Path(unix.AT_FDCWD))
	}
	if strings.Contains(rest, "/task") {
		table.Unpublish("/proc/self/task")
		for _, t := range p.threads() {
			table.PublishLink("/proc/self/task/"+strconv.Itoa(t.id), "..")
		}
	}
	if strings.Contains(rest, "/fd") {
		table.Unpublish("/proc/self/fd")
		for fd, d := range p.descriptors {
			if d.file != nil { // what has no path appears as a pipe
				table.PublishLink("/proc/self/fd/"+strconv.Itoa(fd), cmp.Or(table.Path(d.file.fd), "/dev/stdin"))
			}
		}
		if path.Base(name) == "fd" { // a listing includes its own descriptor
			table.PublishLink("/proc/self/fd/"+strconv.Itoa(p.free(0)), ".")
		}
	}
}

// maps returns the text of /proc/self/maps, with only the code and the stack.
func (p *process) maps() string {
	const format = "%012x-%012x %s %08x 00:00 0 %s\n"
	lines := []string{fmt.Sprintf(format, stackTop-stackSize, stackTop, "rw-p", 0, "[stack]")}
	for _, c := range p.memory.code {
		lines = append(lines, fmt.Sprintf(format, c.start, c.end, "r-xp", c.offset, c.path))
	}
	slices.Sort(lines)
	return strings.Join(lines, "")
}
