package zookeeper

import (
	"bufio"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/adler32"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/targets/internal/node"
)

// logFiles are a server's transaction log. A server that rejoins a leader cuts off what
// that does not have.
const logFiles = "zookeeper/version-2/log.*"

// maxTransaction bounds one, in bytes; ZooKeeper refuses requests above 1 MiB.
const maxTransaction = 64 << 20

// readLog is the ReplicatedLog's Read. A transaction's number is its entry's Index, and
// the epoch, its upper half, the Term: both grow as Raft's do, and an epoch has one
// leader. The log does not tell what was committed.
func readLog(dir string) (steps []history.Step, err error) {
	files, err := filepath.Glob(filepath.Join(dir, filepath.FromSlash(logFiles)))
	if err == nil && len(files) == 0 {
		err = errors.New("no transaction log found")
	}
	// They are named by their first transaction, in hexadecimal digits.
	slices.SortFunc(files, func(a, b string) int { return cmp.Or(cmp.Compare(len(a), len(b)), cmp.Compare(a, b)) })
	for _, path := range files {
		if err == nil {
			steps, err = readFile(steps, path)
		}
	}
	return steps, err
}

func readFile(steps []history.Step, path string) ([]history.Step, error) {
	file, err := os.Open(path)
	if err != nil {
		return steps, err
	}
	defer file.Close()
	if steps, err = readTransactions(steps, bufio.NewReaderSize(file, 64<<10)); err != nil {
		err = fmt.Errorf("%s: %w", filepath.Base(path), err)
	}
	return steps, err
}

// readTransactions adds those of a file: each after its checksum and length, and before a
// B. One that was cut off, or not written whole, is the last: the server begins another
// file when it starts.
func readTransactions(steps []history.Step, from *bufio.Reader) ([]history.Step, error) {
	var header [16]byte
	if _, err := io.ReadFull(from, header[:]); err != nil {
		return steps, nil
	}
	if string(header[:4]) != "ZKLG" || binary.BigEndian.Uint32(header[4:]) != 2 {
		return steps, errors.New("not a version 2 transaction log")
	}
	for len(steps) <= history.MaxSteps {
		var frame [12]byte
		if _, err := io.ReadFull(from, frame[:]); err != nil {
			return steps, nil
		}
		checksum, length := binary.BigEndian.Uint64(frame[:]), binary.BigEndian.Uint32(frame[8:])
		if length == 0 {
			return steps, nil // room for more
		}
		if length > maxTransaction {
			return steps, fmt.Errorf("transaction too large: %d bytes", length)
		}
		data := make([]byte, length+1)
		if _, err := io.ReadFull(from, data); err != nil {
			return steps, nil
		}
		step, whole := transaction(data[:length])
		if uint64(adler32.Checksum(data[:length])) != checksum || data[length] != 'B' || !whole {
			if node.IsBlank(from) {
				return steps, nil
			}
			return steps, errors.New("transaction checksum mismatch")
		}
		steps = append(steps, step)
	}
	return steps, nil
}

// kinds are the names of transactions (org.apache.zookeeper.ZooDefs.OpCode).
var kinds = map[int32]string{1: "create", 2: "delete", 5: "setData", 7: "setACL", 14: "multi", -1: "error", -10: "createSession", -11: "closeSession"}

// transaction reads one: session, request, number, time and kind, and then what is of that
// kind. A node is told as clients know it, without the workload's parent.
func transaction(data []byte) (step history.Step, whole bool) {
	if len(data) < 32 {
		return step, false
	}
	session, request := binary.BigEndian.Uint64(data), binary.BigEndian.Uint32(data[8:])
	number, at, kind := binary.BigEndian.Uint64(data[12:]), binary.BigEndian.Uint64(data[20:]), int32(binary.BigEndian.Uint32(data[28:]))
	text := fmt.Sprintf("%x:%d at %d %s", session, int32(request), at, cmp.Or(kinds[kind], fmt.Sprint("kind ", kind)))
	if kinds[kind] == "create" || kinds[kind] == "setData" {
		path, rest := buffer(data[32:])
		value, _ := buffer(rest)
		_, name, _ := strings.Cut(strings.TrimPrefix(path, "/"), "/")
		text = strings.TrimSpace(text + " " + strings.ReplaceAll(name, "/", " ") + " " + value)
	}
	return history.Step{Type: history.Appended, Term: number >> 32, Index: number, Text: history.CommandText(text)}, true
}

// buffer reads bytes after their length, which is -1 for none.
func buffer(data []byte) (content string, rest []byte) {
	if len(data) < 4 {
		return "", nil
	}
	length, data := int32(binary.BigEndian.Uint32(data)), data[4:]
	if length < 0 || int(length) > len(data) {
		return "", data
	}
	return string(data[:length]), data[length:]
}
