package agent

import (
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"net/netip"
	"os"
	"strconv"
	"strings"
)

// printListeners prints the TCP addresses on which the processes of this network namespace listen, one per line.
func printListeners([]string) error {
	for _, address := range listeners() {
		fmt.Println(address)
	}
	return nil
}

func listeners() (addresses []netip.AddrPort) {
	for _, name := range []string{"/proc/net/tcp", "/proc/net/tcp6"} {
		table, _ := os.ReadFile(name) // The second is missing without IPv6.
		addresses = append(addresses, parseListeners(string(table))...)
	}
	return addresses
}

// parseListeners returns the listening sockets in a table such as /proc/net/tcp.
func parseListeners(table string) (addresses []netip.AddrPort) {
	const listening = "0A"
	for line := range strings.Lines(table) {
		fields := strings.Fields(line)
		if len(fields) < 4 || fields[3] != listening {
			continue
		}
		if address := parseSocketAddress(fields[1]); address.IsValid() {
			addresses = append(addresses, address)
		}
	}
	return addresses
}

// parseSocketAddress parses an address in /proc/net/tcp or tcp6. The result is invalid if the text is.
func parseSocketAddress(text string) netip.AddrPort {
	hexHost, hexPort, _ := strings.Cut(text, ":")
	host, hostErr := hex.DecodeString(hexHost)
	for i := 0; i+4 <= len(host); i += 4 { // The kernel prints each word of the address as a native integer.
		binary.NativeEndian.PutUint32(host[i:], binary.BigEndian.Uint32(host[i:]))
	}
	ip, valid := netip.AddrFromSlice(host)
	port, portErr := strconv.ParseUint(hexPort, 16, 16)
	if !valid || hostErr != nil || portErr != nil {
		return netip.AddrPort{}
	}
	return netip.AddrPortFrom(ip.Unmap(), uint16(port))
}
