//go:build amd64 || arm64

package sim

import (
	"bytes"
	"context"
	"fmt"
	"hash/crc32"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/nemesis"
	"github.com/rashomon-io/rashomon/workloads"
)

// The planted bugs of a logServer.
const (
	lateCount       = "counts the synced records after the sync"
	ignoresSync     = "ignores a failed sync"
	ignoresShort    = "ignores a short write"
	trustsDSync     = "expects an O_DSYNC write to sync earlier writes"
	trustsOverwrite = "expects the sync of an overwrite to make a rename durable"
	trustsExt4      = "expects the sync of an append to make a rename durable"
)

const recordSize = 1000

// A logServer is a key-value store for a storeClient. Its log starts with one block that holds no records.
type logServer struct {
	bug         string
	log, header *os.File

	syncing sync.Mutex
	mu      sync.Mutex
	end     int64
	pending [][2]string // the keys and values that are written and not synced
	written int
	values  map[string]string
}

func exitOn(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func encodeRecord(key, value string) []byte {
	record := fmt.Appendf(nil, "%-*s", recordSize-8, key+" "+value)
	return fmt.Appendf(record, "%08x", crc32.ChecksumIEEE(record))
}

// recover replaces the log with its valid records.
func (s *logServer) recover(dir string) {
	old, _ := os.ReadFile(filepath.Join(dir, "log"))
	valid := make([]byte, 4096)
	for rest := old[min(len(old), len(valid)):]; len(rest) >= recordSize; rest = rest[recordSize:] {
		fields := strings.Fields(string(rest[:recordSize]))
		if len(fields) != 3 || !bytes.HasPrefix(rest, encodeRecord(fields[0], fields[1])) {
			break
		}
		s.values[fields[0]], valid = fields[1], append(valid, rest[:recordSize]...)
	}
	s.end = int64(len(valid))
	if s.bug == trustsOverwrite {
		valid = append(valid, make([]byte, 1<<20)...)
	}
	var err error
	exitOn(os.WriteFile(filepath.Join(dir, "tmp"), valid, 0o600))
	s.log, err = os.OpenFile(filepath.Join(dir, "tmp"), os.O_RDWR, 0)
	exitOn(err)
	s.header, err = os.OpenFile(s.log.Name(), os.O_RDWR|unix.O_DSYNC, 0)
	exitOn(err)
	exitOn(s.log.Sync())
	exitOn(os.Rename(s.log.Name(), filepath.Join(dir, "log")))
	if s.bug != trustsOverwrite && s.bug != trustsExt4 {
		parent, err := os.Open(dir)
		exitOn(err)
		exitOn(parent.Sync())
	}
}

// append writes a record, and returns its number.
func (s *logServer) append(key, value string) int {
	s.mu.Lock()
	defer s.mu.Unlock()
	var err error
	if s.bug == ignoresShort {
		_, err = unix.Pwrite(int(s.log.Fd()), encodeRecord(key, value), s.end)
	} else {
		_, err = s.log.WriteAt(encodeRecord(key, value), s.end)
	}
	exitOn(err)
	s.end, s.written, s.pending = s.end+recordSize, s.written+1, append(s.pending, [2]string{key, value})
	return s.written
}

// commit returns when a record is durable and applied. One sync serves all records that wait for it.
func (s *logServer) commit(record int) {
	s.syncing.Lock()
	defer s.syncing.Unlock()
	s.mu.Lock()
	count, done := len(s.pending), record <= s.written-len(s.pending)
	s.mu.Unlock()
	if done {
		return
	}
	if s.bug == trustsDSync {
		_, err := s.header.WriteAt([]byte{1}, 0)
		exitOn(err)
	} else if err := unix.Fdatasync(int(s.log.Fd())); s.bug != ignoresSync {
		exitOn(err)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.bug == lateCount {
		count = len(s.pending)
	}
	for _, update := range s.pending[:count] {
		s.values[update[0]] = update[1]
	}
	s.pending = s.pending[count:]
}

func (s *logServer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if r.Method == http.MethodPut {
		if value, err := io.ReadAll(r.Body); err == nil {
			s.commit(s.append(r.URL.Path, string(value)))
		}
		return
	}
	s.mu.Lock()
	value, found := s.values[r.URL.Path]
	s.mu.Unlock()
	if !found {
		w.WriteHeader(http.StatusNotFound)
	}
	io.WriteString(w, value)
}

// tryLogServer returns the explanation of a trial's first violation, or "".
func tryLogServer(t *testing.T, bug, faults string, seed uint64) string {
	schedule, err := nemesis.Parse(faults, 300*time.Millisecond)
	must(t, err)
	_, result, err := harness.Run(t.Context(), harness.Trial{
		Target: harness.Target{
			Name: "log", Lacks: []history.Kind{history.CompareAndSet}, NoFailover: true,
			Program: func(cluster.Place) cluster.Program {
				return cluster.Program{Main: func(at cluster.Place) error {
					s := &logServer{bug: bug, values: map[string]string{}}
					s.recover(at.Data)
					return http.ListenAndServe(at.Listen, s)
				}}
			},
			Open: func(_ context.Context, c cluster.Cluster, node cluster.Node) (harness.Client, error) {
				return storeClient{c.Address(node), &http.Client{Transport: &http.Transport{}}}, nil
			},
		},
		World: World(), Workload: workloads.Register{}, Nemesis: schedule, Nodes: 1, Seed: seed, Dir: filepath.Join(t.TempDir(), "run"),
		Rate: 400, SyncTime: 20 * time.Millisecond, Quiet: 200 * time.Millisecond, Duration: 3 * time.Second, Recovery: time.Second,
	})
	must(t, err)
	if len(result.Violations) > 0 {
		return result.Violations[0].Sentence
	} else if result.Statistics.OK < 100 {
		t.Fatalf("only %d operations succeeded", result.Statistics.OK)
	}
	return ""
}

func TestMainWithDiskBugIsCaught(t *testing.T) {
	wantProcesses(t)
	for _, test := range []struct{ bug, faults, mentions string }{
		{lateCount, "powerloss:all", ""},
		{ignoresSync, "eio:n1:sync-errors", ""},
		{ignoresShort, "enospc:n1", ""},
		{trustsDSync, "powerloss:all", ""},
		{trustsOverwrite, "powerloss:all", ""},
		{trustsDSync, "powerloss:all:posix", ""},
		{trustsExt4, "powerloss:all:posix", "may need the POSIX rule"},
	} {
		t.Run(test.bug, func(t *testing.T) {
			for seed := uint64(1); seed <= 20; seed++ {
				if sentence := tryLogServer(t, test.bug, test.faults, seed); sentence != "" {
					t.Logf("seed %d: %s", seed, sentence)
					if !strings.Contains(sentence, test.mentions) || test.mentions == "" && strings.Contains(sentence, "POSIX") {
						t.Errorf("the violation should say %q, and nothing else about the POSIX rule", test.mentions)
					}
					return
				}
			}
			t.Errorf("no seed of %s found the bug", test.faults)
		})
	}
}

func TestMainWithoutDiskBugPasses(t *testing.T) {
	wantProcesses(t)
	for _, test := range []struct{ bug, faults string }{
		{"", "powerloss:all"}, {"", "powerloss:all:posix"}, {"", "eio:n1:sync-errors"}, {"", "enospc:n1"}, {trustsExt4, "powerloss:all"},
	} {
		for seed := uint64(1); seed <= 3; seed++ {
			if sentence := tryLogServer(t, test.bug, test.faults, seed); sentence != "" {
				t.Errorf("%s, seed %d: %s", test.faults, seed, sentence)
			}
		}
	}
}

func TestProgramMakesLinuxFileCalls(t *testing.T) {
	programTest{pkg: goProgram, behavior: "filecalls"}.run(t).want(t, `exchanged "b" "0\x00\x003\x005"`, "vectors 5 67", "direct 512 invalid argument", "done")
}
