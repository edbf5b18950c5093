package agent

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"sync"
	"syscall"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

// answerTimeout bounds the wait for an agent, which answers in milliseconds unless the machine is very busy.
const answerTimeout = time.Minute

// A Client speaks to one agent. Its methods may be called concurrently.
type Client struct {
	node  cluster.Node
	log   string // where the agent says more than it answers
	conn  io.ReadWriteCloser
	lines chan []byte   // to be written
	ended chan struct{} // closed when the conversation is over
	wg    sync.WaitGroup

	mu      sync.Mutex
	id      uint64
	pending map[uint64]chan<- Response
	why     error // of the end
}

// NewClient speaks to the node's agent at the other end of conn, and owns conn. It
// must be closed, which tells the agent to undo everything. Its errors name the agent's log.
func NewClient(node cluster.Node, log string, conn io.ReadWriteCloser) *Client {
	c := &Client{
		node:    node,
		log:     log,
		conn:    conn,
		lines:   make(chan []byte),
		ended:   make(chan struct{}),
		pending: make(map[uint64]chan<- Response),
	}
	c.wg.Go(c.read)
	c.wg.Go(c.write)
	return c
}

// Do sends the request, whose ID it sets, and waits for its response. The error
// is why the change is not certain to be in force: the agent's own, ctx's, or
// that the connection has ended. A request whose ctx ended may still take effect.
// Who does not answer for a minute is given up.
func (c *Client) Do(ctx context.Context, request Request) (Response, error) {
	ctx, cancel := context.WithTimeout(ctx, answerTimeout)
	defer cancel()
	response, err := c.do(ctx, request)
	if err != nil {
		err = fmt.Errorf("%s: %w (see %s)", c.node, err, c.log)
	}
	return response, err
}

// Signal asks for a signal to all processes with that name, or to every one if it is empty.
func (c *Client) Signal(ctx context.Context, process string, signal syscall.Signal) error {
	_, err := c.Do(ctx, Request{Signal: &SignalRequest{Process: process, Signal: signal}})
	return err
}

func (c *Client) do(ctx context.Context, request Request) (Response, error) {
	answer := make(chan Response, 1)
	c.mu.Lock()
	c.id++
	request.ID = c.id
	c.pending[request.ID] = answer
	c.mu.Unlock()
	defer func() {
		c.mu.Lock()
		delete(c.pending, request.ID)
		c.mu.Unlock()
	}()

	line, err := json.Marshal(request)
	if err != nil {
		return Response{}, fmt.Errorf("agent: %w", err)
	}
	select {
	case c.lines <- append(line, '\n'):
	case <-c.ended:
		return Response{}, c.why
	case <-ctx.Done():
		return Response{}, fmt.Errorf("agent: the request was not sent: %w", ctx.Err())
	}
	select {
	case response := <-answer:
		if response.Unsupported {
			return response, unsupportedError(response.Error)
		}
		if response.Error != "" {
			return response, fmt.Errorf("agent: %s", response.Error)
		}
		return response, nil
	case <-c.ended:
		return Response{}, c.why
	case <-ctx.Done():
		return Response{}, fmt.Errorf("agent: no response: %w", ctx.Err())
	}
}

// An unsupportedError is an agent's error that wrapped [errors.ErrUnsupported].
type unsupportedError string

func (e unsupportedError) Error() string { return string(e) }
func (unsupportedError) Unwrap() error   { return errors.ErrUnsupported }

// Close ends the conversation and returns when conn is closed. Calls of Do that
// wait get an error.
func (c *Client) Close() error {
	err := c.end(errors.New("agent: the connection was closed"))
	c.wg.Wait()
	return err
}

// end closes the connection, for the first of several reasons.
func (c *Client) end(why error) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.why != nil {
		return nil
	}
	c.why = why
	close(c.ended)
	return c.conn.Close()
}

func (c *Client) write() {
	for {
		select {
		case line := <-c.lines:
			if _, err := c.conn.Write(line); err != nil {
				c.end(fmt.Errorf("agent: connection lost: %w", err))
				return
			}
		case <-c.ended:
			return
		}
	}
}

func (c *Client) read() {
	lines := bufio.NewReaderSize(c.conn, maxLine)
	for {
		line, err := readLine(lines)
		if err != nil {
			c.end(fmt.Errorf("agent: connection lost: %w", err))
			return
		}
		var response Response
		if err := json.Unmarshal(line, &response); err != nil {
			c.end(fmt.Errorf("agent: invalid response: %.80q", line))
			return
		}
		c.mu.Lock()
		if answer, found := c.pending[response.ID]; found {
			delete(c.pending, response.ID) // a second answer finds nobody
			answer <- response
		}
		c.mu.Unlock()
	}
}
