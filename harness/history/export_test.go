package history

// NewScan returns a function that reads a line as the fast path of the reader does, and reports whether that takes it.
func NewScan() func(line []byte) (Value, bool) {
	var s scanner
	return func(line []byte) (Value, bool) {
		var r record
		ok := s.scan(line, &r)
		return r.Value, ok
	}
}

// These are for the tests that also need package runfiles.
const (
	LineLimit  = lineLimit
	MaxCommand = maxCommand
)

var ReadSteps = readSteps
