package consensus

import (
	"bufio"
	"context"
	"net"
	"time"

	"github.com/rashomon-io/rashomon/targets/internal/line"
)

// firstByteTimeout bounds how long a connection may say nothing at first.
const firstByteTimeout = 10 * time.Second

// readAhead is how many bytes are read from a connection at once. Most messages are shorter.
const readAhead = 512

// sort accepts connections until ctx ends or accepting fails, and returns when
// it has served the last client. A connection whose first byte is a control
// character comes from a peer (see message.go); all others are clients'. The end of
// ctx is not an error.
func sort(ctx context.Context, listener net.Listener, peer, client func(context.Context, net.Conn)) error {
	return line.Accept(ctx, listener, func(ctx context.Context, conn net.Conn) {
		reader := bufio.NewReaderSize(conn, readAhead)
		conn.SetReadDeadline(time.Now().Add(firstByteTimeout))
		first, err := reader.Peek(1)
		if err != nil {
			return
		}
		conn.SetReadDeadline(time.Time{})
		serve := client
		if first[0] < ' ' {
			serve = peer
		}
		serve(ctx, peekedConn{conn, reader})
	})
}

// A peekedConn has not lost the byte that told who is calling.
type peekedConn struct {
	net.Conn
	reader *bufio.Reader
}

func (c peekedConn) Read(p []byte) (int, error) { return c.reader.Read(p) }
