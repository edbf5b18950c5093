// Package tcpprobe finds out whether a TCP port is open, without giving the server a connection to accept.
//
// Some servers open a port for a single transfer, and take the first connection for their peer. An ordinary
// connection from the harness would make that transfer fail.
package tcpprobe

import (
	"context"
	"errors"
	"net"
	"syscall"
)

// Probe returns the error that the dialer would get for the address.
//
// On Linux, it resets the connection before the handshake is complete. The server still sees a
// connection on other systems, or if this process stalls for 200 ms in between.
func Probe(ctx context.Context, dialer net.Dialer, network, address string) error {
	prepare := dialer.Control
	dialer.Control = func(network, address string, raw syscall.RawConn) error {
		if prepare != nil {
			if err := prepare(network, address, raw); err != nil {
				return err
			}
		}
		var optionErr error
		err := raw.Control(func(fd uintptr) { optionErr = withholdAck(int(fd)) })
		return errors.Join(err, optionErr)
	}
	conn, err := dialer.DialContext(ctx, network, address)
	if err != nil {
		return err
	}
	return conn.Close()
}
