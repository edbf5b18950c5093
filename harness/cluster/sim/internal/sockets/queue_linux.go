package sockets

import (
	"bytes"

	"golang.org/x/sys/unix"
)

// A Queue is a descriptor from which a process reads records that the kernel adds, one for each read. It is in this
// package because only sockets can be polled.
type Queue struct{ endpoint *endpoint }

// NewQueue returns a queue and its descriptor. The flags may include O_NONBLOCK.
func (t *Table) NewQueue(flags int) (Queue, uintptr) {
	s := t.newSocket(unix.AF_UNSPEC, unix.SOCK_DGRAM)
	return Queue{s.endpoint}, t.add(s, flags)
}

// Queue returns the queue of a descriptor, if it has one.
func (t *Table) Queue(fd int) (Queue, bool) {
	if s := t.own(fd); s != nil && s.family == unix.AF_UNSPEC {
		return Queue{s.endpoint}, true
	}
	return Queue{}, false
}

// Closed reports whether the process has closed all descriptors of the queue.
func (q Queue) Closed() bool { return len(q.endpoint.descriptors) == 0 }

// Full reports whether there is room for only one more record.
func (q Queue) Full() bool { return len(q.endpoint.inbox) >= maxInbox-1 }

// Add appends a record, unless the last unread one is the same.
func (q Queue) Add(record []byte) {
	if inbox := q.endpoint.inbox; len(inbox) == 0 || !bytes.Equal(inbox[len(inbox)-1].payload, record) {
		q.endpoint.enqueue(datagram{payload: record})
	}
}
