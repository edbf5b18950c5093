package fromfile

import (
	"context"
	"net"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
)

// servedByWord starts the word of an answer that names the node that served the operation.
const servedByWord = "served_by="

// cutServedBy removes that word from an answer, and returns its value.
func cutServedBy(said string) (rest, server string) {
	start := strings.Index(said, servedByWord)
	if start < 1 || !strings.ContainsRune(" \t\r\n", rune(said[start-1])) {
		return said, ""
	}
	server = said[start+len(servedByWord):]
	if end := strings.IndexAny(server, " \t\r\n"); end >= 0 {
		return said[:start] + server[end:], server[:end]
	}
	return said[:start], server
}

// servedBy tells the harness which node serves the operation of ctx. It does nothing if server
// identifies no node.
func (s *system) servedBy(ctx context.Context, c cluster.Cluster, server string) {
	if node := s.identify(c, server); node != "" {
		harness.ServedBy(ctx, node)
	}
}

// identify returns the node that has the given name, host name, IP address, address or URL, or "".
func (s *system) identify(c cluster.Cluster, server string) cluster.Node {
	if _, rest, isURL := strings.Cut(server, "://"); isURL {
		server, _, _ = strings.Cut(rest, "/")
	}
	_, server = cutCredentials(server)
	if server == "" {
		return ""
	}
	if at, ok := s.locate(c, server); ok {
		return at.node
	}
	if host, _, err := net.SplitHostPort(server); err == nil { // A node with its own address may use any port.
		server = host
	}
	for _, node := range c.Nodes() {
		ip, _, _ := net.SplitHostPort(s.placeOf(node).Listen)
		if slices.Contains(s.hostNames(node), server) || s.isolated() && server == ip {
			return node
		}
	}
	return ""
}
