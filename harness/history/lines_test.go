package history

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/internal/base/textfile"
)

// A long line makes the blocks after it no longer, and nothing is left out.
func TestBlocks(t *testing.T) {
	short := strings.Repeat("0123456789\n", 3*readSize/11)
	text := "header\n" + short + strings.Repeat("x", 3*readSize) + "\n" + short + "the end"
	var all bytes.Buffer
	lines := newLines(strings.NewReader(text))
	for lines.Scan() {
		if block := lines.Bytes(); len(block) > readSize && countLines(block) > 1 {
			t.Errorf("%d lines of %d bytes", countLines(block), len(block))
		}
		all.Write(lines.Bytes())
	}
	if all.String() != text || lines.number != 1+strings.Count(text, "\n") || lines.Err() != nil {
		t.Errorf("%d bytes in %d lines, want %d: %v", all.Len(), lines.number, len(text), lines.Err())
	}
}

// Lines that are parsed ahead are used in their order, up to the first that is wrong.
func TestParseAllInOrder(t *testing.T) {
	const wrong = 150_000
	var text strings.Builder
	for i := 1; i <= 2*wrong; i++ {
		if i%wrong == 0 {
			text.WriteString("true")
		}
		fmt.Fprintln(&text, i)
	}
	used := 0
	parser := func() func([]byte, *int) error {
		return func(line []byte, into *int) error { _, err := fmt.Sscan(string(line), into); return err }
	}
	torn, err := parseAll(newLines(strings.NewReader(text.String())), parser, func(i *int) error {
		if used++; *i != used {
			return fmt.Errorf("it is %d", *i)
		}
		return nil
	})
	var at *textfile.LineError
	if torn != "" || !errors.As(err, &at) || at.Line != wrong || used != wrong-1 {
		t.Errorf("%d were used: %q, %v", used, torn, err)
	}
}
