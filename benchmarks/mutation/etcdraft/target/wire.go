package target

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
)

// maxFrame limits a message on a connection, and therefore the size of a snapshot.
const maxFrame = 64 << 20

// The first byte on a connection says whether a peer or a client opened it.
const (
	peerGreeting   = 'p'
	clientGreeting = 'c'
)

var errMalformed = errors.New("malformed message")

// An operation is what a request asks for.
type operation byte

const (
	opRead operation = iota
	opWrite
	opSwap
	opAdd
	opElements
	opJoin
	opLeave
	opMembers
	opStatus
)

// A request comes from a client. Updates are also the commands in the log.
type request struct {
	id         uint64 // chosen by the replica that receives the request
	op         operation
	key        string
	old, value int64
}

func (r request) encode() []byte {
	b := binary.BigEndian.AppendUint64(make([]byte, 0, 32), r.id)
	return append(appendInts(b, int64(r.op), r.old, r.value), r.key...)
}

func decodeRequest(b []byte) (request, error) {
	if len(b) < 8 {
		return request{}, errMalformed
	}
	fields, key, err := cutInts(b[8:])
	if err != nil || len(fields) != 3 {
		return request{}, errMalformed
	}
	return request{id: binary.BigEndian.Uint64(b), op: operation(fields[0]), old: fields[1], value: fields[2], key: string(key)}, nil
}

// An outcome says whether a request took effect.
type outcome byte

const (
	done    outcome = iota
	refused         // it did not and never will
	unknown         // it may have, or may later
)

// A response answers a request. Reads and swaps return the value that the key held, if it held one.
type response struct {
	outcome outcome
	values  []int64
}

func (r response) encode() []byte { return appendInts([]byte{byte(r.outcome)}, r.values...) }

func decodeResponse(b []byte) (response, error) {
	if len(b) == 0 {
		return response{}, errMalformed
	}
	values, _, err := cutInts(b[1:])
	return response{outcome(b[0]), values}, err
}

// appendInts appends the number of values and then the values.
func appendInts(b []byte, values ...int64) []byte {
	b = binary.AppendUvarint(b, uint64(len(values)))
	for _, value := range values {
		b = binary.AppendVarint(b, value)
	}
	return b
}

// cutInts is the inverse of appendInts.
func cutInts(b []byte) (values []int64, rest []byte, err error) {
	count, n := binary.Uvarint(b)
	if n <= 0 || count > uint64(len(b)) {
		return nil, nil, errMalformed
	}
	values = make([]int64, count)
	for i := range values {
		b = b[n:]
		values[i], n = binary.Varint(b)
		if n <= 0 {
			return nil, nil, errMalformed
		}
	}
	return values, b[n:], nil
}

// appendFrame appends the length of the payload and then the payload.
func appendFrame(b, payload []byte) []byte {
	return append(binary.AppendUvarint(b, uint64(len(payload))), payload...)
}

// cutFrame is the inverse of appendFrame.
func cutFrame(b []byte) (payload, rest []byte, err error) {
	size, n := binary.Uvarint(b)
	if n <= 0 || size > uint64(len(b)-n) {
		return nil, nil, errMalformed
	}
	return b[n:][:size], b[n:][size:], nil
}

// readFrame is cutFrame for a connection.
func readFrame(r *bufio.Reader) ([]byte, error) {
	size, err := binary.ReadUvarint(r)
	if err != nil {
		return nil, err
	}
	if size > maxFrame {
		return nil, fmt.Errorf("a frame of %d bytes exceeds the limit of %d", size, maxFrame)
	}
	payload := make([]byte, size)
	_, err = io.ReadFull(r, payload)
	return payload, err
}
