package logtimes

import (
	"context"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"
)

func write(t *testing.T, path, text string) {
	t.Helper()
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

func TestTimesContinueOverRestarts(t *testing.T) {
	log := filepath.Join(t.TempDir(), "stderr.log")
	first := Append(log)
	first.Add(3, time.Unix(1, 0))
	first.Add(2, time.Unix(1, 0))
	first.Add(5, time.Unix(2, 0))
	first.Close()
	write(t, log, "0123456789")
	second := Append(log)
	second.Add(1, time.Unix(3, 0))
	second.Close()

	r := Open(log)
	defer r.Close()
	for _, c := range [][2]int64{{0, 1}, {4, 1}, {5, 2}, {9, 2}, {10, 3}} {
		if at, ok := r.At(c[0]); !ok || at.Unix() != c[1] {
			t.Errorf("offset %d: got %v, %v; want %d s", c[0], at, ok, c[1])
		}
	}
	if at, ok := r.At(11); ok {
		t.Errorf("an offset beyond the end has the time %v", at)
	}
}

func TestUnknownTimesAreIgnored(t *testing.T) {
	log := filepath.Join(t.TempDir(), "stderr.log")
	for _, text := range []string{"", "rashomon-log-times 2\n5 1\n", header + "five 1\n", header + "5 1"} {
		write(t, log+Suffix, text)
		r := Open(log)
		if at, ok := r.At(0); ok {
			t.Errorf("%q: got %v", text, at)
		}
		r.Close()
	}
}

func TestPoll(t *testing.T) {
	dir := t.TempDir()
	log := filepath.Join(dir, "n1", "stdout.log")
	if err := os.Mkdir(filepath.Dir(log), 0o700); err != nil {
		t.Fatal(err)
	}
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		began := time.Now()
		write(t, log, "first\n")
		go Poll(ctx, dir)
		time.Sleep(time.Second + time.Millisecond)
		write(t, log, "first\nsecond\n")
		time.Sleep(time.Second)
		cancel()
		synctest.Wait()
		r := Open(log)
		defer r.Close()
		for line, offset := range []int64{0, 6} {
			if at, ok := r.At(offset); !ok || at.Sub(began) != time.Duration(line)*time.Second+PollInterval {
				t.Errorf("line %d was seen after %v (%v)", line, at.Sub(began), ok)
			}
		}
	})
}
