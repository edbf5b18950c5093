package docker

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"time"

	"github.com/moby/moby/api/pkg/stdcopy"
	"github.com/moby/moby/client"
	"github.com/testcontainers/testcontainers-go"
	"github.com/testcontainers/testcontainers-go/wait"
)

// waitPause is the pause before a wait strategy is tried again after a restart.
const waitPause = 500 * time.Millisecond

// A restartStrategy adapts a wait strategy to restarts. After one, it shows the strategy only the new
// log lines, and repeats it for as long as the node runs. Otherwise a fault that outlasts the strategy's
// timeout would keep the PostReadies hooks from ever running.
type restartStrategy struct {
	wait.Strategy
	node      *customNode
	container *testcontainers.DockerContainer
}

func (s restartStrategy) String() string { return fmt.Sprint(s.Strategy) }

func (s restartStrategy) WaitUntilReady(ctx context.Context, target wait.StrategyTarget) error {
	if !s.node.lastStartup().restart {
		return s.Strategy.WaitUntilReady(ctx, target)
	}
	run := s.node.life.Run()
	for {
		err := s.Strategy.WaitUntilReady(ctx, restarted{s.container, s.node.engine, occurrences(s.Strategy)})
		if err == nil {
			return nil
		}
		select {
		case <-time.After(waitPause):
		case <-run.ended:
			return err
		case <-ctx.Done():
			return err
		}
	}
}

// occurrences returns the most times that a part of the strategy wants to see a log line.
func occurrences(strategy wait.Strategy) int {
	most := 1
	_ = wait.Walk(&strategy, func(part wait.Strategy) error { // It returns only this function's errors.
		if log, ok := part.(*wait.LogStrategy); ok {
			most = max(most, log.Occurrence)
		}
		return nil
	})
	return most
}

// A restarted is a container whose log is that of its current start, repeated. A strategy that waits
// for a second occurrence means to skip the first start's initialization, which a restart lacks.
type restarted struct {
	*testcontainers.DockerContainer
	engine  *engine
	repeats int
}

func (r restarted) Logs(ctx context.Context) (io.ReadCloser, error) {
	since, err := r.engine.lastExit(ctx, r.ID)
	if err != nil {
		return nil, err
	}
	stream, err := r.engine.api.ContainerLogs(ctx, r.ID, client.ContainerLogsOptions{ShowStdout: true, ShowStderr: true, Since: since})
	if err != nil {
		return nil, err
	}
	defer func() { _ = stream.Close() }() // It was only read.
	var log bytes.Buffer
	_, err = stdcopy.StdCopy(&log, &log, stream)
	return io.NopCloser(bytes.NewReader(bytes.Repeat(log.Bytes(), r.repeats))), err
}

// lastExit returns a time that separates the log of a container's latest start from the earlier ones, or "".
func (e *engine) lastExit(ctx context.Context, id string) (string, error) {
	inspected, err := e.api.ContainerInspect(ctx, id, client.ContainerInspectOptions{})
	if err != nil {
		return "", err
	}
	state := inspected.Container.State
	if finished, err := time.Parse(time.RFC3339Nano, state.FinishedAt); err != nil || finished.IsZero() {
		return "", nil
	} else if !state.Running { // FinishedAt is the end of the current start.
		return state.StartedAt, nil
	}
	return state.FinishedAt, nil
}
