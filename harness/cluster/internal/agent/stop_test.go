package agent

import (
	"syscall"
	"testing"
	"time"
)

func TestOnlyAStopIsFollowed(t *testing.T) {
	var named string
	h := hands{
		signal: func(request SignalRequest) error { named = request.Process; return nil },
		stops:  &stops{begin: func(SignalRequest) (func() string, error) { return func() string { return "a shell" }, nil }},
	}
	h.do(Request{Signal: &SignalRequest{Process: "worker", Signal: syscall.SIGTERM}})
	if got := h.do(Request{AwaitStop: true}).Unforwarded; named != "worker" || got != "" {
		t.Errorf("after SIGTERM for a worker: signaled %q, and reported %q", named, got)
	}
	h.do(Request{Signal: &SignalRequest{Signal: syscall.SIGTERM, Grace: time.Second}})
	if got := h.do(Request{AwaitStop: true}).Unforwarded; got != "a shell" {
		t.Errorf("after a stop: reported %q", got)
	}
}
