package textfile

import (
	"errors"
	"fmt"
)

// A LineError is an error in a line of a file.
type LineError struct {
	Line int // from 1
	Err  error
}

func (e *LineError) Error() string { return fmt.Sprintf("line %d: %v", e.Line, e.Err) }

func (e *LineError) Unwrap() error { return e.Err }

// InFile says in which file an error is: "history.edn:17: …" if it names a line,
// else "history.edn: …".
func InFile(path string, err error) error {
	if inLine, ok := errors.AsType[*LineError](err); ok {
		return fmt.Errorf("%s:%d: %w", path, inLine.Line, inLine.Err)
	}
	return fmt.Errorf("%s: %w", path, err)
}
