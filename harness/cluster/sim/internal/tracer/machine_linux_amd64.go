package tracer

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"uuid"

	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/files"
)

// publishMachine creates the files that describe the machine, unless another program is running on the disk. It replaces those
// through which C libraries find hosts and users, so that they ask no service.
func (m *program) publishMachine() {
	config, table := m.config.Kernel, m.kernel.Files()
	if table.HasInit() {
		return
	}
	m.kernel.PublishMachine(cpuFlags())
	table.PublishLink("/dev/fd", "/proc/self/fd")
	table.Publish("/proc/sys/kernel/random/uuid", randomUUID)
	for _, file := range [...]struct {
		name  string
		value int
	}{
		{"fs/aio-max-nr", maxAIOEvents}, {"fs/aio-nr", 0}, {"fs/pipe-max-size", maxPipeSize}, {"kernel/cap_last_cap", lastCapability},
		{"kernel/ngroups_max", 1 << 16}, {"kernel/pid_max", 1 << 22},
	} {
		table.Publish("/proc/sys/"+file.name, func() string { return fmt.Sprintln(file.value) })
	}
	table.PublishEditable("/etc/hosts", func(edits files.Edits) string {
		if edits.Cleared { // a container would still find the other hosts through DNS
			return edits.Added + "\n" + config.Stack.Hosts()
		}
		return config.Stack.Hosts() + m.config.ExtraHosts + edits.Added
	})
	for _, file := range [...]struct{ name, text string }{
		{"hostname", cmp.Or(config.Host, config.Node) + "\n"},
		{"resolv.conf", "nameserver 127.0.0.1\n"}, {"nsswitch.conf", "passwd: files\ngroup: files\nhosts: files\n"},
	} {
		table.PublishEditable("/etc/"+file.name, func(edits files.Edits) string {
			if edits.Cleared {
				return edits.Added
			}
			return file.text + edits.Added
		})
	}
}

// randomUUID returns a line with a UUID of version 4.
func randomUUID() string { return uuid.NewV4().String() + "\n" }

// cpuFlags returns the instruction sets that cpuid reports, with their names in /proc/cpuinfo.
func cpuFlags() string {
	_, _, basicC, basicD := cpuid(1, 0)
	_, structuredB, _, _ := cpuid(7, 0)
	_, _, extendedC, extendedD := cpuid(0x80000001, 0)
	var flags []string
	add := func(register uint32, names []string) {
		for bit, name := range names {
			if name != "" && register>>bit&1 != 0 {
				flags = append(flags, name)
			}
		}
	}
	add(basicD, []string{0: "fpu", 4: "tsc", 8: "cx8", 15: "cmov", 19: "clflush", 23: "mmx", 24: "fxsr", 25: "sse", 26: "sse2"})
	add(extendedD, []string{11: "syscall", 20: "nx", 27: "rdtscp", 29: "lm"})
	add(basicC, []string{
		0: "pni", 1: "pclmulqdq", 9: "ssse3", 12: "fma", 13: "cx16", 19: "sse4_1", 20: "sse4_2", 22: "movbe", 23: "popcnt", 25: "aes",
		26: "xsave", 28: "avx", 29: "f16c",
	})
	add(extendedC, []string{0: "lahf_lm", 5: "abm"})
	add(structuredB, []string{
		3: "bmi1", 5: "avx2", 8: "bmi2", 9: "erms", 16: "avx512f", 17: "avx512dq", 19: "adx", 28: "avx512cd", 29: "sha_ni",
		30: "avx512bw", 31: "avx512vl",
	})
	return strings.Join(flags, " ")
}

// networkEntries lists /proc/net.
func (m *program) networkEntries() []files.Entry {
	config := m.config.Kernel
	return append(m.kernel.ProcEntries("/proc/self/net/", "dev", "netstat", "route"),
		files.Entry{Name: "tcp", Text: func() string { return tcpTable(config.Stack.Listeners(config.Node), netip.Addr.Is4) }},
		files.Entry{Name: "tcp6", Text: func() string { return tcpTable(config.Stack.Listeners(config.Node), netip.Addr.Is6) }},
	)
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
