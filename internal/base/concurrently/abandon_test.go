package concurrently

import (
	"context"
	"errors"
	"testing"
)

func TestUnlessDone(t *testing.T) {
	if got, err := UnlessDone(t.Context(), func() (int, error) { return 7, nil }); got != 7 || err != nil {
		t.Errorf("got %d, %v", got, err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	_, err := UnlessDone(ctx, func() (int, error) {
		cancel()
		<-t.Context().Done()
		return 7, nil
	})
	if !errors.Is(err, context.Canceled) {
		t.Errorf("work that outlasts its context: %v", err)
	}
}
