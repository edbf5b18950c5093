package model

// NoSuccessor stands for a successor that does not count.
const NoSuccessor = -1

// StrongComponents numbers the strongly connected components of the nodes from 0 to nodes-1, and reports
// whether one of them has several. What others lead to has the smaller number (Tarjan,
// "Depth-first search and linear graph algorithms", SIAM J. Comput. 1(2), 1972). The function
// returns the successor of a node at i, from 0, or false if it has no more.
func StrongComponents(nodes int32, successor func(node, i int32) (to int32, more bool)) (component []int32, cyclic bool) {
	const unseen = -1
	component, low, order, next := make([]int32, nodes), make([]int32, nodes), make([]int32, nodes), make([]int32, nodes)
	for n := range order {
		order[n], component[n] = unseen, unseen
	}
	var seen, components int32
	var path, open []int32
	for root := range nodes {
		if order[root] == unseen {
			path = append(path, root)
		}
		for len(path) > 0 {
			n := path[len(path)-1]
			if order[n] == unseen {
				order[n], low[n] = seen, seen
				seen++
				open = append(open, n)
			}
			if to, more := successor(n, next[n]); more {
				next[n]++
				switch {
				case to == NoSuccessor:
				case order[to] == unseen:
					path = append(path, to)
				case component[to] == unseen:
					low[n] = min(low[n], order[to])
				}
				continue
			}
			path = path[:len(path)-1]
			if len(path) > 0 {
				parent := path[len(path)-1]
				low[parent] = min(low[parent], low[n])
			}
			if low[n] != order[n] {
				continue
			}
			cyclic = cyclic || open[len(open)-1] != n
			for closed := false; !closed; {
				member := open[len(open)-1]
				open = open[:len(open)-1]
				component[member] = components
				closed = member == n
			}
			components++
		}
	}
	return component, cyclic
}
