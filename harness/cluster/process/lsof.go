//go:build linux || darwin

package process

import (
	"context"
	"maps"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/worlds"
)

// lsofTimeout bounds the time by which the search for a bypass can delay the end of a cut.
const lsofTimeout = 2 * time.Second

// bypassByLsof is bypass for a system without /proc. What lsof cannot show is taken for no connection.
func bypassByLsof(lsof string, groups map[int]cluster.Node) *worlds.Bypass {
	if len(groups) < 2 {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), lsofTimeout)
	defer cancel()
	ids := strings.Join(xslices.Map(slices.Sorted(maps.Keys(groups)), strconv.Itoa), ",")
	listing, _ := exec.CommandContext(ctx, lsof, "-nPw", "-a", "-g", ids, "-iTCP", "-FgnT").Output() // It fails if a group has no socket.
	return bypassInListing(string(listing), groups)
}

// bypassInListing reads one field a line: g is a process group, n the addresses of a socket, and TST= its state.
func bypassInListing(listing string, groups map[int]cluster.Node) *worlds.Bypass {
	type listener struct {
		node cluster.Node
		port string
	}
	portOf := func(address string) string { return address[strings.LastIndexByte(address, ':')+1:] }
	listening := map[listener]bool{}
	owners := map[[2]string]cluster.Node{} // by local and remote address
	var node cluster.Node
	var local, remote string
	for line := range strings.FieldsSeq(listing) {
		switch {
		case line[0] == 'g':
			group, _ := strconv.Atoi(line[1:])
			node = groups[group]
		case line[0] == 'n':
			local, remote, _ = strings.Cut(line[1:], "->")
		case node == "":
		case line == "TST=LISTEN":
			listening[listener{node, portOf(local)}] = true
		case line == "TST=ESTABLISHED":
			owners[[2]string{local, remote}] = node
		}
	}
	for ends, from := range owners {
		to, port := owners[[2]string{ends[1], ends[0]}], portOf(ends[1])
		if to != from && listening[listener{to, port}] {
			return &worlds.Bypass{Link: cluster.Link{From: from, To: to}, Address: "127.0.0.1:" + port}
		}
	}
	return nil
}
