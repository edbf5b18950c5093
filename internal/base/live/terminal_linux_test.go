package live

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/internal/testtier"
)

// openTerminal returns a terminal of 30 columns, and what is behind it.
func openTerminal(t *testing.T) (terminal, behind *os.File) {
	t.Helper()
	behind, err := os.OpenFile("/dev/ptmx", os.O_RDWR, 0)
	if err != nil {
		t.Skip(err)
	}
	t.Cleanup(func() { behind.Close() })
	if err := unix.IoctlSetPointerInt(int(behind.Fd()), unix.TIOCSPTLCK, 0); err != nil {
		t.Fatal(err)
	}
	number, err := unix.IoctlGetUint32(int(behind.Fd()), unix.TIOCGPTN)
	if err != nil {
		t.Fatal(err)
	}
	if terminal, err = os.OpenFile(fmt.Sprint("/dev/pts/", number), os.O_RDWR|unix.O_NOCTTY, 0); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { terminal.Close() })
	if err := unix.IoctlSetWinsize(int(terminal.Fd()), unix.TIOCSWINSZ, &unix.Winsize{Row: 10, Col: 30}); err != nil {
		t.Fatal(err)
	}
	return terminal, behind
}

// screen returns what was to be seen at the end of each line that was written, up to "end".
func screen(t *testing.T, behind *os.File) (seen []string) {
	t.Helper()
	var text string
	for chunk := make([]byte, 1000); !strings.Contains(text, "end\r\n"); {
		n, err := behind.Read(chunk)
		if err != nil {
			t.Fatal(err)
		}
		text += string(chunk[:n])
	}
	const up, clear = "\x1b[1A", "\x1b[J"
	lines, column := []string{""}, 0
	for text != "" {
		last := len(lines) - 1
		switch r, size := utf8.DecodeRuneInString(text); {
		case strings.HasPrefix(text, up+clear):
			text, lines = text[len(up+clear):], lines[:last]
			lines[last-1] = string([]rune(lines[last-1])[:column])
			continue
		case r == '\r':
			column = 0
		case r == '\n':
			seen = append(seen, strings.Join(lines, "|"))
			lines = append(lines, "")
		default:
			lines[last] = string([]rune(lines[last])[:column]) + string(r)
			column++
			text = text[size:]
			continue
		}
		text = text[1:]
	}
	return seen
}

// In a terminal, what is shown stands below the lines, fits, and is gone in the end.
func TestTerminal(t *testing.T) {
	testtier.RealTime(t, "waits for the display to refresh")
	t.Setenv("TERM", "xterm")
	terminal, behind := openTerminal(t)
	display := Terminal(terminal)
	fmt.Fprintln(display, "first")
	asked := make(chan bool, 1)
	stop := display.Show(func() string {
		select {
		case asked <- true:
		default:
		}
		return "how it goes, in more than thirty columns"
	})
	<-asked
	<-asked                                              // so it has been shown before
	if _, err := behind.WriteString("key"); err != nil { // which the terminal echoes
		t.Fatal(err)
	}
	fmt.Fprintln(display, "second")
	stop()
	fmt.Fprintln(display, "end")
	seen := screen(t, behind)
	shown := "how it goes, in more than th…"
	if !slices.Contains(seen, "first|"+shown) || !slices.Contains(seen, "first|second|"+shown) || seen[len(seen)-1] != "first|second|end" {
		t.Errorf("the terminal showed %q", seen)
	}
}

func TestNoticeUpdatesInTerminal(t *testing.T) {
	t.Setenv("TERM", "xterm")
	terminal, behind := openTerminal(t)
	display := Terminal(terminal)
	fmt.Fprintln(display, "first")
	notice := display.Notice()
	notice.Set("waiting for n1")
	notice.Set("waiting for\nn2")
	notice.Close()
	fmt.Fprintln(display, "end")
	want := []string{"first", "first|waiting for n1", "first|waiting for n2", "first|end"}
	if seen := screen(t, behind); !slices.Equal(seen, want) {
		t.Errorf("the terminal showed %q, want %q", seen, want)
	}
}

func TestColumns(t *testing.T) {
	terminal, _ := openTerminal(t)
	if wide, narrow, none := Columns(terminal, 120), Columns(terminal, 20), Columns(new(strings.Builder), 120); wide != 30 || narrow != 20 || none != 120 {
		t.Errorf("a terminal of 30 columns has %d, or %d of 20, and what is none has %d", wide, narrow, none)
	}
}
