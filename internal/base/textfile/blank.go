package textfile

import (
	"bytes"
	"errors"
	"io"
)

// maxBlank is how many bytes of white space may follow each other.
const maxBlank = 1 << 20

// blanks include the comma, which is white space in EDN.
const blanks = " \t\r\n,"

var errBlank = errors.New("the text has more than 1 MiB of blank lines or spaces in a row; remove them")

// LimitBlank returns a reader that fails at a long stretch of white space, which would count against no other limit.
func LimitBlank(r io.Reader) io.Reader { return &blankLimiter{in: r} }

type blankLimiter struct {
	in    io.Reader
	blank int // bytes at the end of what has been read
}

func (l *blankLimiter) Read(p []byte) (int, error) {
	if l.blank > maxBlank {
		return 0, errBlank
	}
	n, err := l.in.Read(p)
	if text := len(bytes.TrimRight(p[:n], blanks)); text > 0 {
		l.blank = n - text
	} else {
		l.blank += n
	}
	return n, err
}
