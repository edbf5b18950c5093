package live

import (
	"bytes"
	"fmt"
	"io"
	"os"

	"golang.org/x/term"
)

// A terminal collects text, and writes it over the lines that were temporary.
type terminal struct {
	bytes.Buffer
	out io.Writer
	fd  int
}

// terminalOf returns nil if out is not a terminal.
func terminalOf(out io.Writer) *terminal {
	file, is := out.(*os.File)
	if !is || !term.IsTerminal(int(file.Fd())) {
		return nil
	}
	return &terminal{out: fromLeft{file}, fd: int(file.Fd())}
}

// width returns the number of columns, or 0 if it is unknown.
func (t *terminal) width() int {
	width, _, err := term.GetSize(t.fd)
	if err != nil {
		return 0
	}
	return width
}

// flush writes the collected text. The next flush erases the given number of lines at its end.
func (t *terminal) flush(temporary int) error {
	if _, err := t.WriteTo(t.out); err != nil {
		return err
	}
	if temporary > 0 {
		fmt.Fprintf(t, "\x1b[%dA\x1b[J", temporary) // cursor up, and erase below
	}
	return nil
}
