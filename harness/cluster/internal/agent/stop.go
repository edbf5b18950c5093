package agent

import (
	"sync"
	"syscall"
)

func (r SignalRequest) isStop() bool {
	return r.Signal == syscall.SIGTERM && (r.Grace > 0 || r.Instead != "")
}

// stops remembers the last graceful stop of the node.
type stops struct {
	begin func(SignalRequest) (await func() string, err error)

	mu    sync.Mutex
	await func() string
}

func (s *stops) start(request SignalRequest) error {
	await, err := s.begin(request)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.await = await
	return err
}

func (s *stops) result() string {
	s.mu.Lock()
	await := s.await
	s.mu.Unlock()
	if await == nil {
		return ""
	}
	return await()
}
