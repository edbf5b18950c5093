package view

import (
	"cmp"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// A nearest keeps the most that are nearest to something, of however many.
type nearest[T any] struct {
	most     int
	all      []measured[T]
	farthest time.Duration // that can still be among them; 0 while there is room
}

type measured[T any] struct {
	one      T
	distance time.Duration
}

func (n *nearest[T]) add(one T, distance time.Duration) {
	if n.farthest > 0 && distance >= n.farthest {
		return
	}
	n.all = append(n.all, measured[T]{one, distance})
	if len(n.all) >= 8*n.most {
		n.cut()
		n.farthest = max(1, n.all[len(n.all)-1].distance)
	}
}

func (n *nearest[T]) cut() {
	slices.SortStableFunc(n.all, func(a, b measured[T]) int { return cmp.Compare(a.distance, b.distance) })
	n.all = n.all[:min(len(n.all), n.most)]
}

// few returns them, the nearest first.
func (n *nearest[T]) few() (few []T) {
	n.cut()
	return xslices.Map(n.all, func(m measured[T]) T { return m.one })
}
