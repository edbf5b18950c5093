package logs

import (
	"strings"
	"testing"
)

// Of a log that is too long, the beginning and the end are left, with a line in between that says so. Who appends
// goes on behind that.
func TestTrim(t *testing.T) {
	log, err := Open(t.TempDir(), "stderr.log", "n1", "start 1")
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	trim := func(want bool) int64 {
		t.Helper()
		if trimmed, err := Trim(log.Name(), "n1"); trimmed != want || err != nil {
			t.Fatalf("trimmed %v, %v; want %v", trimmed, err, want)
		}
		info, err := log.Stat()
		if err != nil {
			t.Fatal(err)
		}
		return info.Size()
	}
	trim(false)
	if err := log.Truncate(Limit); err != nil { // a hole
		t.Fatal(err)
	}
	trim(false)
	for _, long := range []int64{4 * Limit, Limit, Limit} {
		if err := log.Truncate(long); err != nil {
			t.Fatal(err)
		}
		before, _ := log.WriteString("\npanic: boom\n")
		if length := trim(true); length > Limit || (long+int64(before)-length)%Cut != 0 {
			t.Errorf("%d bytes are left of %d", length, long)
		}
		log.WriteString("goodbye\n")
	}
	part := func(from int64) string {
		t.Helper()
		text := make([]byte, 3<<20)
		length, err := log.ReadAt(text, from)
		if length == 0 {
			t.Fatal(err)
		}
		return string(text[:length])
	}
	first, _, _ := strings.Cut(part(0), "\n")
	if _, is := StartedAt(first, "n1"); !is {
		t.Errorf("it begins with %q", first)
	}
	line, after, _ := strings.Cut(part(Kept+1), "\n")
	if !IsMark(line, "n1") || !IsGap(line, "n1") {
		t.Errorf("in the middle is %q", line)
	}
	if !strings.HasSuffix(after, "\x00\npanic: boom\ngoodbye\n") {
		t.Errorf("it ends in %q", after[len(after)-100:])
	}
}
