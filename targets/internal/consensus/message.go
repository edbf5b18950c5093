package consensus

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"

	hraft "github.com/hashicorp/raft"
)

// A message begins with its kind, a control character, by which sort knows a peer. Then come
// the number of bytes that follow, big-endian in four, and its fields.
const (
	appendEntries byte = iota + 1
	requestVote
	requestPreVote
	installSnapshot
	timeoutNow
	answered

	headSize = 5
	// maxSize bounds what follows the head. Only a snapshot can come near it.
	maxSize = 64 << 20
)

var errBroken = errors.New("malformed message from a peer")

// blank returns the request of that kind, or nil if there is none.
func blank(kind byte) any {
	switch kind {
	case appendEntries:
		return &hraft.AppendEntriesRequest{}
	case requestVote:
		return &hraft.RequestVoteRequest{}
	case requestPreVote:
		return &hraft.RequestPreVoteRequest{}
	case installSnapshot:
		return &hraft.InstallSnapshotRequest{}
	case timeoutNow:
		return &hraft.TimeoutNowRequest{}
	}
	return nil
}

func send(to io.Writer, kind byte, f fields) error {
	size := len(f.text) - headSize
	if size > maxSize {
		return fmt.Errorf("peer message of %d bytes exceeds the limit of %d", size, maxSize)
	}
	f.text[0] = kind
	binary.BigEndian.PutUint32(f.text[1:], uint32(size))
	_, err := to.Write(f.text)
	return err
}

func receive(from io.Reader) (kind byte, f fields, err error) {
	head := make([]byte, headSize)
	if _, err := io.ReadFull(from, head); err != nil {
		return 0, f, err
	}
	size := binary.BigEndian.Uint32(head[1:])
	if size > maxSize {
		return 0, f, errBroken
	}
	f = fields{text: make([]byte, size), reads: true}
	_, err = io.ReadFull(from, f.text)
	return head[0], f, err
}

// fields are a message's, written so far or left to read. Each method does either, so that
// their order stands once. What is read shares the text's memory.
type fields struct {
	text   []byte
	reads  bool
	broken bool
}

// newFields returns none yet, after room for the head.
func newFields() fields { return fields{text: make([]byte, headSize, 128)} }

// answerFields are why there is no response, and else the response.
func answerFields(answer hraft.RPCResponse) fields {
	f := newFields()
	var refusal []byte
	if answer.Error != nil {
		refusal = []byte(answer.Error.Error())
	}
	f.bytes(&refusal)
	if answer.Error == nil {
		_ = f.message(answer.Response) // only what is read can be broken
	}
	return f
}

// message leaves out what hashicorp/raft no longer uses.
func (f *fields) message(message any) error {
	switch m := message.(type) {
	case *hraft.AppendEntriesRequest:
		f.sender(&m.RPCHeader)
		f.numbers(&m.Term, &m.PrevLogEntry, &m.PrevLogTerm, &m.LeaderCommitIndex)
		f.entries(&m.Entries)
	case *hraft.AppendEntriesResponse:
		f.numbers(&m.Term, &m.LastLog)
		f.flags(&m.Success, &m.NoRetryBackoff)
	case *hraft.RequestVoteRequest:
		f.sender(&m.RPCHeader)
		f.numbers(&m.Term, &m.LastLogIndex, &m.LastLogTerm)
		f.flags(&m.LeadershipTransfer)
	case *hraft.RequestVoteResponse:
		f.numbers(&m.Term)
		f.flags(&m.Granted)
	case *hraft.RequestPreVoteRequest:
		f.sender(&m.RPCHeader)
		f.numbers(&m.Term, &m.LastLogIndex, &m.LastLogTerm)
	case *hraft.RequestPreVoteResponse:
		f.numbers(&m.Term)
		f.flags(&m.Granted)
	case *hraft.InstallSnapshotRequest:
		f.sender(&m.RPCHeader)
		f.numbers(&m.Term, &m.LastLogIndex, &m.LastLogTerm, &m.ConfigurationIndex)
		f.bytes(&m.Configuration)
		m.SnapshotVersion = hraft.SnapshotVersionMax
	case *hraft.InstallSnapshotResponse:
		f.numbers(&m.Term)
		f.flags(&m.Success)
	case *hraft.TimeoutNowRequest:
		f.sender(&m.RPCHeader)
	}
	if f.broken {
		return errBroken
	}
	return nil
}

// sender is a request's header. All members speak the same version, and their names are
// their addresses.
func (f *fields) sender(h *hraft.RPCHeader) {
	f.bytes(&h.ID)
	h.ProtocolVersion, h.Addr = hraft.ProtocolVersionMax, h.ID
}

func (f *fields) entries(entries *[]*hraft.Log) {
	count := uint64(len(*entries))
	f.numbers(&count)
	if f.reads {
		if count > uint64(len(f.text)) { // each takes a byte or more
			f.broken, count = true, 0
		}
		read := make([]hraft.Log, count)
		*entries = make([]*hraft.Log, len(read))
		for i := range read {
			(*entries)[i] = &read[i]
		}
	}
	for _, entry := range *entries {
		kind := uint64(entry.Type)
		f.numbers(&entry.Index, &entry.Term, &kind)
		f.bytes(&entry.Data)
		entry.Type = hraft.LogType(kind)
	}
}

func (f *fields) numbers(numbers ...*uint64) {
	for _, number := range numbers {
		if !f.reads {
			f.text = binary.AppendUvarint(f.text, *number)
			continue
		}
		value, size := binary.Uvarint(f.text)
		if size <= 0 {
			f.broken, size = true, len(f.text)
		}
		*number, f.text = value, f.text[size:]
	}
}

func (f *fields) flags(flags ...*bool) {
	for _, flag := range flags {
		var number uint64
		if *flag {
			number = 1
		}
		f.numbers(&number)
		*flag = number == 1
	}
}

func (f *fields) bytes(bytes *[]byte) {
	size := uint64(len(*bytes))
	f.numbers(&size)
	if !f.reads {
		f.text = append(f.text, *bytes...)
		return
	}
	if size > uint64(len(f.text)) {
		f.broken, size = true, uint64(len(f.text))
	}
	*bytes, f.text = f.text[:size:size], f.text[size:]
}
