package faulttext

import (
	"fmt"
	"regexp"
	"strings"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

const (
	// RoomsWord begins a fault that separates groups of nodes.
	RoomsWord = "rooms"
	// Writer is the shape that hits the node at which the trigger came.
	Writer = "writer"

	clientsPrefix = cluster.Clients + "-"
)

var (
	beginsWithNode = regexp.MustCompile(`^n[0-9]`)
	nodeName       = regexp.MustCompile(`^n[1-9][0-9]{0,3}$`)
)

// IsNode reports whether a word can name a node so.
func IsNode(name string) bool { return nodeName.MatchString(name) }

// Nodes returns the shape, or the value of to=, that names some nodes.
func Nodes(nodes ...cluster.Node) string { return strings.Join(nodes, ",") }

// ParseNodes is the inverse of [Nodes]. It reports whether the text is meant as a list of nodes, whose names may be invalid.
func ParseNodes(text string) (nodes []cluster.Node, isList bool) {
	return strings.Split(text, ","), beginsWithNode.MatchString(text)
}

// ClientsOf returns the shape of the links between the clients and some nodes.
func ClientsOf(nodes ...cluster.Node) string { return clientsPrefix + Nodes(nodes...) }

// ParseClientsOf is the inverse of [ClientsOf], and is otherwise like [ParseNodes].
func ParseClientsOf(shape string) (nodes []cluster.Node, isList bool) {
	list, found := strings.CutPrefix(shape, clientsPrefix)
	if !found {
		return nil, false
	}
	return ParseNodes(list)
}

// LeaderShapeOf returns the shape that one such as writer-minority applies to the writer, and whether it is such a shape.
func LeaderShapeOf(shape string) (string, bool) {
	rest, found := strings.CutPrefix(shape, Writer+"-")
	return "leader-" + rest, found
}

// OneOfRole returns the name that events give to the shape of a fault that has a role, and no shape of its own.
func OneOfRole(role string) string { return roleKey + "=" + role }

// IsOneOfRole reports whether a shape is a result of [OneOfRole].
func IsOneOfRole(shape string) bool { return strings.HasPrefix(shape, OneOfRole("")) }

// Rooms returns the value of [Fault.Rooms] for some groups of nodes.
func Rooms(groups ...[]cluster.Node) string {
	var rooms []string
	for _, nodes := range groups {
		rooms = append(rooms, Nodes(nodes...))
	}
	return strings.Join(rooms, "/")
}

// parseRooms reads n1,n2/n3,n4,n5.
func parseRooms(text string) (groups [][]cluster.Node, err error) {
	word := RoomsWord + ":" + text
	seen := map[cluster.Node]bool{}
	for room := range strings.SplitSeq(text, "/") {
		nodes, _ := ParseNodes(room)
		for _, node := range nodes {
			if !IsNode(node) {
				return nil, fmt.Errorf("%q: %q is not a node name; write the groups as rooms:n1,n2,n3/n4,n5", word, node)
			}
			if seen[node] {
				return nil, fmt.Errorf("%q: %s is listed more than once", word, node)
			}
			seen[node] = true
		}
		groups = append(groups, nodes)
	}
	if len(groups) < 2 {
		return nil, fmt.Errorf("%q: at least two groups are required, as in rooms:n1,n2,n3/n4,n5", word)
	}
	return groups, nil
}
