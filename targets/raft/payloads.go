package raft

import (
	"context"
	"crypto/sha256"
	"fmt"
	"strings"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/trial/capability"
	"github.com/rashomon-io/rashomon/targets/internal/line"
)

// maxPayload is the largest value size, in bytes. A snapshot holds every key and is sent to a
// peer as one message of at most 64 MiB, which is 1,000 keys of this size.
const maxPayload = 64 << 10

// A client is a line client whose registers can hold payloads, and that serves the kv, watch and lease workloads.
type client struct {
	*line.CoordinationClient
	*kvClient
}

func (o Options) open(ctx context.Context, c cluster.Cluster, node cluster.Node) (harness.Client, error) {
	opened, err := line.OpenCoordination(ctx, c, node)
	if err != nil {
		return nil, err
	}
	lines := opened.(*line.CoordinationClient)
	return client{lines, &kvClient{lines: lines.Client, hides: o.revisions == HideRevisions}}, nil
}

// UsePayloads implements harness.PayloadClient.
func (c client) UsePayloads(workload string, codec harness.ValueCodec) error {
	c.Codec = codec
	return capability.CheckPayloads(workload, codec, maxPayload, "register")
}

// answer is line.Answer on store, a view of s, with payloads added:
//
//	set KEY V PAYLOAD          ok
//	cas KEY OLD NEW PAYLOAD    ok | saw PAYLOAD | saw none
//	get KEY                    value PAYLOAD | none
func (s state) answer(store line.Store, request []string) string {
	var written string
	if last := len(request) - 1; request[0] == "set" && last == 3 || request[0] == "cas" && last == 4 {
		request, written = request[:last], request[last]
	}
	reply := line.Answer(store, request)
	if verb := request[0]; verb != "get" && verb != "set" && verb != "cas" {
		return reply
	}
	switch word, _, _ := strings.Cut(reply, " "); {
	case word == "ok" && written != "":
		s.payloads[request[1]] = written
	case word == "ok":
		delete(s.payloads, request[1])
	case (word == "value" || word == "saw") && s.payloads[request[1]] != "":
		return word + " " + s.payloads[request[1]]
	}
	return reply
}

// describe returns a command's text for the trace, in which a hash stands for a payload.
func describe(command []byte) string {
	text := string(command)
	last := strings.LastIndexByte(text, ' ') + 1
	if len(text)-last < harness.MinValueSize || strings.HasPrefix(text, kvVerb+" ") {
		return text
	}
	sum := sha256.Sum256(command[last:])
	return fmt.Sprintf("%s#%x", text[:last], sum[:8])
}
