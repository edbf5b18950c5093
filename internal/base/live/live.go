// Package live tells how work goes that takes long: in a terminal, in a line below all others that
// is drawn again and again; elsewhere, in a line now and then.
package live

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/mattn/go-runewidth"

	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/internal/base/oneline"
)

const (
	redrawn = 500 * time.Millisecond // how often, in a terminal

	// Elsewhere, each further line comes after twice the time.
	first = 2 * time.Second
	most  = time.Minute
)

// A Display takes lines that stay, as an io.Writer, and shows below them how things are now. It
// may be used concurrently. Writes may come from inside a testing/synctest bubble while
// something is shown from outside.
type Display struct {
	mu       sync.Mutex
	out      io.Writer
	terminal *terminal // onto out; nil if that is none
	shown    []*Notice // a line each
}

// Terminal returns the display of a whole program, whose standard error is out. While it shows
// something, nothing else may write to that terminal.
func Terminal(out io.Writer) *Display {
	d := &Display{out: out}
	if os.Getenv("TERM") != "dumb" {
		d.terminal = terminalOf(out)
	}
	return d
}

// fromLeft begins at the left whatever it writes: a key that was hit, such as Ctrl-C, may have
// moved the cursor.
type fromLeft struct{ out io.Writer }

func (f fromLeft) Write(text []byte) (int, error) {
	n, err := f.out.Write(append([]byte("\r"), text...))
	return max(0, n-1), err
}

// To returns out itself if it is a Display, and else one that writes lines to it.
func To(out io.Writer) *Display {
	if display, is := out.(*Display); is {
		return display
	}
	return &Display{out: out}
}

// Write writes whole lines. It escapes what cannot be printed, except line breaks and tabs.
func (d *Display) Write(lines []byte) (int, error) {
	text := oneline.Lines(string(lines))
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.terminal == nil {
		_, err := io.WriteString(d.out, text)
		return len(lines), err
	}
	d.terminal.Write([]byte(text))
	return len(lines), d.draw()
}

// Columns is how wide out is: most, or less if it is a terminal that is narrower.
func Columns(out io.Writer, most int) int {
	if terminal := terminalOf(out); terminal != nil {
		return min(cmp.Or(terminal.width(), most), most)
	}
	return most
}

// draw writes the lines that have come over what was shown, and below them what is.
func (d *Display) draw() error {
	width := d.terminal.width()
	lines := 0
	for _, line := range slices.Backward(d.shown) {
		if line.text != "" && lines == 0 { // The latest notice hides the others.
			fmt.Fprintln(d.terminal, runewidth.Truncate(line.text, cmp.Or(width, 80)-1, "…"))
			lines++
		}
	}
	return d.terminal.flush(lines)
}

// A Notice is a waiting message. In a terminal, it is a status line that shows the latest text.
// Elsewhere, only its first text is printed. It starts no goroutine or timer, so using one does not
// change the schedule of a simulation.
type Notice struct {
	display *Display
	updates bool   // outside a terminal, print every text that differs from the previous one
	text    string // the latest text in a terminal; elsewhere, the last one printed
}

// Notice returns an empty notice, which the caller must close.
func (d *Display) Notice() *Notice { return d.add(&Notice{display: d}) }

func (d *Display) add(n *Notice) *Notice {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.shown = append(d.shown, n)
	return n
}

// Set changes the text. An empty text is not shown, and what cannot be printed is escaped.
func (n *Notice) Set(text string) {
	text = oneline.Line(strings.ReplaceAll(text, "\n", " ")) // draw counts one line per notice
	d := n.display
	d.mu.Lock()
	defer d.mu.Unlock()
	switch {
	case d.terminal != nil:
		n.text = text
		_ = d.draw()
	case text != "" && text != n.text && (n.text == "" || n.updates):
		n.text = text
		fmt.Fprintln(d.out, text)
	}
}

// Close removes the notice from the terminal.
func (n *Notice) Close() {
	d := n.display
	d.mu.Lock()
	defer d.mu.Unlock()
	d.shown = slices.DeleteFunc(d.shown, func(other *Notice) bool { return other == n })
	if d.terminal != nil {
		_ = d.draw() // a failure affects only the status lines
	}
}

// Show calls now periodically and shows the result, until stop is called. An empty text is not
// shown. Outside a terminal, a text is printed only if it differs from the previous one.
func (d *Display) Show(now func() string) (stop func()) {
	return d.poll(d.add(&Notice{display: d, updates: true}), now)
}

// poll keeps the line up to date until stop is called, and then closes it.
func (d *Display) poll(line *Notice, now func() string) (stop func()) {
	end := concurrently.Start(context.Background(), func(ctx context.Context) {
		wait := first
		if d.terminal != nil {
			wait = redrawn
		}
		for pause := wait; concurrently.Sleep(ctx, pause); {
			line.Set(now())
			pause = wait
			if d.terminal == nil {
				wait = min(2*wait, most)
			}
		}
	})
	return func() {
		end()
		line.Close()
	}
}

// Time shows a waiting message with the elapsed seconds, in a format such as "checking, %.0f s …".
// Outside a terminal, the message is printed once, after two seconds.
func (d *Display) Time(of, format string) (stop func()) {
	began := time.Now()
	return d.poll(d.Notice(), func() string { return of + ": " + fmt.Sprintf(format, time.Since(began).Seconds()) })
}
