package sim

import "time"

// Work estimates the processor time that all starts of the nodes' programs have taken. It repeats with the seed.
func (s *simulation) Work() (total time.Duration) {
	for _, name := range s.spec.Nodes {
		if m := s.nodes[name].machine; m != nil {
			total += m.work()
		}
	}
	return total
}

func (m *machine) work() time.Duration {
	if p, ok := m.process.(interface{ Work() int64 }); ok {
		return m.pastWork + time.Duration(p.Work())
	}
	return m.pastWork
}
