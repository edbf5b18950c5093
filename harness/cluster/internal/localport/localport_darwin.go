package localport

import "io"

// Hold holds a TCP port against other harnesses by a UDP socket of the same
// number, which is what they must have first. A bound TCP socket would do harm
// here: it makes the kernel drop what it should refuse. Against other programs
// nothing is needed, as the kernel does not give out ports below the ephemeral
// range by itself.
func Hold(port int) (io.Closer, error) { return Claim(port) }

// ephemeralPorts returns the first port that the kernel gives out by itself.
func ephemeralPorts() int { return 49152 }
