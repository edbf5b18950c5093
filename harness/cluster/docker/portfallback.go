package docker

import (
	"context"
	"fmt"
	"io"
	"strconv"
	"strings"
)

// A main port that comes from an image's EXPOSE is a guess: the image may expose only its metrics, and serve
// on the usual port. Peers and clients have their addresses by the time that shows, so the guessed port is
// redirected inside the node.

// fallbackChecks is how often a node of a cluster that is not ready must be seen on the usual port. A node
// that serves on the exposed port, and uses the usual one for its peers, has that long to become ready.
const fallbackChecks = 2

// mayFallBack reports whether the node's main port is a guess that has not been corrected.
func (n *node) mayFallBack() bool {
	chosen := n.custom != nil || n.spec.Services.Port != 0 || n.spec.Services.Hosts[n.name].Ports[""] != 0
	return !chosen && n.ports[""] != usualPort && !n.redirected.Load()
}

// listeningPort returns the port at which connections to the node's main port arrive.
func (n *node) listeningPort() int {
	if n.redirected.Load() {
		return usualPort
	}
	return n.ports[""]
}

// fallBack redirects a guessed port to the usual one, also in the nodes that have not started yet.
func (c *containers) fallBack(ctx context.Context, guessed int) error {
	ctx, cancel := uninterrupted(ctx) // The cluster may be ready before the last node is done.
	defer cancel()
	command := []string{binary, "redirect-port", strconv.Itoa(guessed), strconv.Itoa(usualPort)}
	for _, n := range c.nodes {
		if !n.mayFallBack() || n.ports[""] != guessed {
			continue
		}
		var output strings.Builder
		status, err := c.engine.exec(ctx, n.agentID, command, io.Discard, &output)
		if err != nil {
			return err
		}
		if status != 0 {
			return fmt.Errorf("%s: %s", n.name, strings.TrimSpace(output.String()))
		}
		n.redirected.Store(true)
	}
	c.report("using port %d, on which the nodes listen, instead of the exposed port %d; set the system's port to choose one", usualPort, guessed)
	return nil
}
