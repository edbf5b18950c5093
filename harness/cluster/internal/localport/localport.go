//go:build linux || darwin

// Package localport holds ports of 127.0.0.1 for listeners that come and go. In between, connections are refused.
package localport

import (
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"strconv"
)

// Ports are taken from lowestPort up to the ephemeral range.
const (
	lowestPort   = 10240
	highestPort  = 32768 // exclusive; the beginning of Linux's own ephemeral range
	portAttempts = 1000
)

// Reserve returns a free address on 127.0.0.1, held until the closer is
// closed. The walk begins anywhere, so that harnesses that run side by side
// seldom meet.
func Reserve() (string, io.Closer, error) {
	ports := highestPort - lowestPort
	// A range that leaves no room below is overridden; a held port is then
	// still safe from everything but a client's connection to itself.
	if room := ephemeralPorts() - lowestPort; room >= portAttempts {
		ports = min(ports, room)
	}
	start := rand.IntN(ports)
	var err error
	for i := range min(ports, portAttempts) {
		port := lowestPort + (start+i)%ports
		var held io.Closer
		if held, err = Hold(port); err == nil {
			return net.JoinHostPort("127.0.0.1", strconv.Itoa(port)), held, nil
		}
	}
	return "", nil, fmt.Errorf("cannot reserve a port between %d and %d after %d attempts: %w", lowestPort, lowestPort+ports-1, portAttempts, err)
}

// Claim holds a TCP port against other calls of Claim, in any process, with a UDP socket of the same number.
// It fails if the port has a listener, but not if connections of an earlier trial linger.
func Claim(port int) (io.Closer, error) {
	address := fmt.Sprintf("127.0.0.1:%d", port)
	held, err := net.ListenPacket("udp4", address)
	if err != nil {
		return nil, err
	}
	probe, err := net.Listen("tcp4", address)
	if err != nil {
		held.Close()
		return nil, err
	}
	return held, probe.Close()
}
