// Package portlinks lets a fault of links affect only the TCP connections to one port.
package portlinks

import (
	"context"
	"strings"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

// Main is the name that schedules use for the main port, which has no name in a cluster.Spec.
const Main = "main"

// InSpec returns the name that a cluster.Spec has for a port that a schedule names.
func InSpec(port string) string {
	if port == Main {
		return ""
	}
	return port
}

// A Setter is a cluster whose links can have a separate condition for each port.
type Setter interface {
	// SetPortLinks is like SetLinks for the connections that either end of a link has opened to the other's port.
	// For those, the condition replaces that of the link. The zero condition removes it. The main port's name is empty.
	SetPortLinks(ctx context.Context, links []cluster.Link, port string, condition cluster.Condition) error
}

const faultPrefix = "port="

// Fault returns what a trial must support for faults on the named port.
func Fault(port string) cluster.Fault { return cluster.Fault(faultPrefix + port) }

// PortOf is the inverse of [Fault].
func PortOf(fault cluster.Fault) (port string, ok bool) {
	return strings.CutPrefix(string(fault), faultPrefix)
}
