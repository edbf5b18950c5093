package runfiles

import (
	"bufio"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	. "github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/testtier"
)

// recordInto names the directory that a child process records into, until it
// is killed.
const recordInto = "RASHOMON_TEST_RECORD_INTO"

func TestMain(m *testing.M) {
	if dir := os.Getenv(recordInto); dir != "" {
		recordUntilKilled(dir)
	}
	os.Exit(m.Run())
}

// recordUntilKilled prints its recorder's clock again and again.
func recordUntilKilled(dir string) {
	recorder, err := NewRecorder(dir)
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	go func() {
		for range time.Tick(5 * time.Millisecond) {
			if _, err := fmt.Println(int64(recorder.Now())); err != nil {
				os.Exit(1) // the parent is gone
			}
		}
	}()
	gossip(recorder, 16, func() { time.Sleep(time.Millisecond) }, func() bool { return false })
}

// TestKilled kills a recording process with SIGKILL: what it leaves can be read, and is causally
// closed.
func TestKilled(t *testing.T) {
	testtier.RealTime(t, "kills processes")
	random := rand.New(rand.NewPCG(1, 2))
	for range 5 {
		dir := t.TempDir()
		killRecording(t, dir, time.Duration(20+random.IntN(400))*time.Millisecond)
		h := readBack(t, dir)
		if h.Torn == "" {
			t.Error("not torn")
		}
		if o := orphan(h); o != nil {
			t.Errorf("%+v was caused by nothing", *o)
		}
	}
}

// An operation is in the file 100 ms after it completed, so a killed harness loses no more than
// that and what scheduling adds to it.
func TestOperationsReachTheFileInTime(t *testing.T) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		recorder, err := NewRecorder(dir)
		if err != nil {
			t.Fatal(err)
		}
		defer recorder.Close()
		lane := recorder.Lane()
		for completed := 1; completed <= 5; completed++ {
			op := Operation{Node: "n1", Kind: Read, Key: "x"}
			lane.Invoke(&op)
			op.Outcome = OK
			lane.Complete(&op)
			time.Sleep(101 * time.Millisecond)
			synctest.Wait()
			if got := readBack(t, dir).Operations; len(got) != completed || got[completed-1].Outcome != OK {
				t.Fatalf("after %d operations the file has %+v", completed, got)
			}
		}
	})
}

// BenchmarkKilled reports how much of the end of its history a killed process loses.
func BenchmarkKilled(b *testing.B) {
	var lost time.Duration
	for b.Loop() {
		dir := b.TempDir()
		lastSeen := killRecording(b, dir, 450*time.Millisecond)
		var last time.Duration
		for _, op := range readBack(b, dir).Operations {
			last = max(last, op.Complete)
		}
		lost += lastSeen - last
	}
	b.ReportMetric(1000*lost.Seconds()/float64(b.N), "ms-lost/op")
}

// killRecording starts a recording child, kills it after some time, and
// returns the last it told of its clock.
func killRecording(t testing.TB, dir string, after time.Duration) time.Duration {
	t.Helper()
	child := exec.Command(os.Args[0])
	child.Env = append(os.Environ(), recordInto+"="+dir)
	child.Stderr = os.Stderr
	clock, err := child.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := child.Start(); err != nil {
		t.Fatal(err)
	}
	var lastSeen int64
	var kill *time.Timer
	for lines := bufio.NewScanner(clock); lines.Scan(); {
		if kill == nil { // it records since now
			kill = time.AfterFunc(after, func() { child.Process.Kill() })
		}
		if lastSeen, err = strconv.ParseInt(lines.Text(), 10, 64); err != nil {
			t.Error(err)
		}
	}
	child.Wait() // "signal: killed"
	if kill == nil {
		t.Fatal("the child did not record")
	}
	return time.Duration(lastSeen)
}
