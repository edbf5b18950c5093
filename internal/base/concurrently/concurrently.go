// Package concurrently runs functions at the same time and waits for all of them.
package concurrently

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// Do calls f for every item, each in its own goroutine.
func Do[T any](items []T, f func(T)) {
	var running sync.WaitGroup
	for _, item := range items {
		running.Go(func() { f(item) })
	}
	running.Wait()
}

// Map is like Do, but returns the results in the items' order.
func Map[T, U any](items []T, f func(T) U) []U {
	results := make([]U, len(items))
	Do(xslices.Indices[int](len(items)), func(i int) { results[i] = f(items[i]) })
	return results
}

// Each calls f for every item, each in its own goroutine, and joins the errors in the items' order.
func Each[T any](items []T, f func(T) error) error {
	return errors.Join(Map(items, f)...)
}

// Start calls f in a new goroutine. The stop function cancels f's context and waits for f to return.
func Start(ctx context.Context, f func(context.Context)) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	running.Go(func() { f(ctx) })
	return func() {
		cancel()
		running.Wait()
	}
}

// Sleep reports whether d has passed before ctx ended.
func Sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-ctx.Done():
		return false
	}
}

// Rest is like Sleep, but always returns false once ctx has ended.
func Rest(ctx context.Context, d time.Duration) bool { return Sleep(ctx, d) && ctx.Err() == nil }

// Every calls f at the end of each period, until ctx ends.
func Every(ctx context.Context, period time.Duration, f func()) {
	tick := time.NewTicker(period)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
			f()
		}
	}
}
