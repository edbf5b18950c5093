package model

import "slices"

// Lists holds a list of values for each number from 0, in one slice.
type Lists[T any] struct {
	Begin []int32
	All   []T
}

// Of returns the list of a number.
func (l Lists[T]) Of(i int32) []T { return l.All[l.Begin[i]:l.Begin[i+1]] }

// Collect builds n lists. It calls fill twice, first to count the values.
func Collect[T any](n int, fill func(add func(i int32, value T))) Lists[T] {
	l := Lists[T]{Begin: make([]int32, n+1)}
	fill(func(i int32, _ T) { l.Begin[i+1]++ })
	for i := range n {
		l.Begin[i+1] += l.Begin[i]
	}
	l.All = make([]T, l.Begin[n])
	next := slices.Clone(l.Begin)
	fill(func(i int32, value T) {
		l.All[next[i]] = value
		next[i]++
	})
	return l
}
