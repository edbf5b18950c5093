package proc

import (
	"encoding/binary"
	"encoding/hex"
	"errors"
	"net/netip"
	"os"
	"strconv"
	"strings"

	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// A Socket is a row of /proc/net/tcp or tcp6. IPv4 addresses of IPv6 sockets are unmapped.
type Socket struct {
	Local, Remote netip.AddrPort
	State, Inode  string
}

// Values of Socket.State.
const (
	Established = "01"
	Listening   = "0A"
)

// Sockets returns the TCP sockets of this network namespace, as far as it can read them.
func Sockets() (all []Socket, _ error) {
	for _, name := range []string{"/proc/net/tcp", "/proc/net/tcp6"} {
		table, err := os.ReadFile(name)
		if err != nil && !errors.Is(err, os.ErrNotExist) { // The second is missing without IPv6.
			return all, err
		}
		all = append(all, xslices.FilterMap(strings.Split(string(table), "\n"), parseSocket)...)
	}
	return all, nil
}

func parseSocket(row string) (Socket, bool) {
	const local, remote, state, inode = 1, 2, 3, 9
	fields := strings.Fields(row)
	if len(fields) <= inode {
		return Socket{}, false
	}
	s := Socket{parseSocketAddress(fields[local]), parseSocketAddress(fields[remote]), fields[state], fields[inode]}
	return s, s.Local.IsValid()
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
