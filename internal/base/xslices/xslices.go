// Package xslices has the functions on slices that package slices lacks. Those that return
// a slice return a new one, or nil if it would be empty.
package xslices

import "slices"

// Map returns f of each element, in order.
func Map[T, U any](s []T, f func(T) U) []U {
	if len(s) == 0 {
		return nil
	}
	mapped := make([]U, len(s))
	for i := range s {
		mapped[i] = f(s[i])
	}
	return mapped
}

// Pick returns the elements at the given indices, in the order of the indices.
func Pick[T any, I ~int | ~int32](s []T, indices []I) []T {
	return Map(indices, func(i I) T { return s[i] })
}

// Indices returns the numbers from 0 to n-1.
func Indices[I ~int | ~int32](n int) []I {
	indices := slices.Grow([]I(nil), n)
	for i := range n {
		indices = append(indices, I(i))
	}
	return indices
}

// Filter returns the elements that satisfy f.
func Filter[T any](s []T, f func(T) bool) (kept []T) {
	for _, e := range s {
		if f(e) {
			kept = append(kept, e)
		}
	}
	return kept
}

// FilterMap returns the results of f for which it also returns true.
func FilterMap[T, U any](s []T, f func(T) (U, bool)) (kept []U) {
	for _, e := range s {
		if result, ok := f(e); ok {
			kept = append(kept, result)
		}
	}
	return kept
}

// FlatMap returns the concatenation of the results of f.
func FlatMap[T, U any](s []T, f func(T) []U) (all []U) {
	for _, e := range s {
		all = append(all, f(e)...)
	}
	return all
}

// Sum returns the sum of the results of f.
func Sum[T any, N ~int | ~int64 | ~uint64 | ~float64](s []T, f func(T) N) (sum N) {
	for _, e := range s {
		sum += f(e)
	}
	return sum
}

// Total returns the sum of the elements.
func Total[N ~int | ~int64 | ~float64](s []N) (sum N) {
	for _, n := range s {
		sum += n
	}
	return sum
}

// Count returns the number of elements that satisfy f.
func Count[T any](s []T, f func(T) bool) (n int) {
	for _, e := range s {
		if f(e) {
			n++
		}
	}
	return n
}

// Find returns the first element that satisfies f, or the zero value if none does.
func Find[T any](s []T, f func(T) bool) (found T) {
	if i := slices.IndexFunc(s, f); i >= 0 {
		found = s[i]
	}
	return found
}

// Distinct returns the first occurrence of each element. It compares every element with all
// that it has kept.
func Distinct[T comparable](s []T) (distinct []T) {
	for _, e := range s {
		if !slices.Contains(distinct, e) {
			distinct = append(distinct, e)
		}
	}
	return distinct
}

// DistinctPointers is like Distinct, but leaves out nil.
func DistinctPointers[T any](s ...*T) []*T {
	return Filter(Distinct(s), func(p *T) bool { return p != nil })
}

// ByKey returns a function that returns the element for a key. The first call for each key creates
// the element and appends it to *all.
func ByKey[K comparable, T any](all *[]*T, create func(K) *T) func(K) *T {
	known := map[K]*T{}
	return func(key K) *T {
		e := known[key]
		if e == nil {
			e = create(key)
			known[key], *all = e, append(*all, e)
		}
		return e
	}
}

// Set returns the set of the results of f.
func Set[T any, K comparable](s []T, f func(T) K) map[K]bool {
	set := map[K]bool{}
	for _, e := range s {
		set[f(e)] = true
	}
	return set
}
