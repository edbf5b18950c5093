package nemesis

import (
	"slices"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/analysis/marks"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/fault/family"
)

// usualReplies is among how many replies the lost one is chosen by default. The first one on an idle connection would
// never be the one to a commit.
const usualReplies = 8

// lostReply discards the answer to a request that has arrived. A caller that sends the request again applies it twice.
var lostReply = implement(family.LostReply, Family{
	Doc:    "discard one reply on an established connection, which then resets or hangs",
	action: "discard a reply to",
	Shapes: []Shape{
		{Name: "one", Doc: "one random node", AtLeast: 2, Choose: deaf},
		{Name: "follower", Doc: "one follower; only if named", Follower: true, byName: true, AtLeast: 2, Choose: deaf},
		{Name: "leader", Doc: "the leader", Leader: true, byName: true, AtLeast: 2, Choose: deaf},
		{Name: "clients-all", Doc: "a client", clients: true, AtLeast: 1, Choose: answersOfAll},
		{Name: "clients-leader", Doc: "a client of the leader", Leader: true, clients: true, AtLeast: 1, Choose: answersOfFirst},
	},
	Modes: []Mode{
		{Name: marks.Reset, Doc: "reset the connection instead of delivering the reply", holds: true},
		{Name: "hang", Doc: "deliver nothing more on the connection, and reset it when the fault heals", holds: true},
	},
})

func answersOfAll(order []cluster.Node) Victims { return Victims{order, from(order, clients)} }

// inbound returns those of the links that lead to the nodes.
func (v Victims) inbound() []cluster.Link {
	return xslices.Filter(v.Links, func(link cluster.Link) bool { return slices.Contains(v.Nodes, link.To) })
}
