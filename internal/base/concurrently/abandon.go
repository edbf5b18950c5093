package concurrently

import "context"

// UnlessDone returns the result of f, or the cause of ctx if that ends first. F then keeps running, so it must change nothing.
// It is for a program that is about to exit, and for work that cannot be interrupted.
func UnlessDone[T any](ctx context.Context, f func() (T, error)) (T, error) {
	var value T
	var err error
	done := make(chan any, 1)
	go func() {
		defer func() { done <- recover() }()
		value, err = f()
	}()
	select {
	case problem := <-done:
		if problem != nil {
			panic(problem)
		}
		return value, err
	case <-ctx.Done():
		return *new(T), context.Cause(ctx)
	}
}
