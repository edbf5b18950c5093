package command

import (
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/spf13/pflag"
)

// badFlag is the error for a flag value that parses but is not allowed.
func badFlag(name string, value any, format string, args ...any) error {
	return fmt.Errorf("invalid --%s %v: %s", name, value, fmt.Sprintf(format, args...))
}

// flagError rewords pflag's error for a value that does not parse, and returns other errors as
// they are.
func flagError(err error) error {
	if invalid, ok := errors.AsType[*pflag.InvalidValueError](err); ok {
		return fmt.Errorf("invalid --%s %q: %w", invalid.GetFlag().Name, invalid.GetValue(), valueError(invalid))
	}
	return err
}

// outOfRange reports whether a value is a number that does not fit a flag's type. pflag's errors do not say so.
func outOfRange(kind, value string) bool {
	var err error
	switch kind {
	case "int", "int64":
		_, err = strconv.ParseInt(value, 0, 64)
	case "uint", "uint64":
		_, err = strconv.ParseUint(value, 0, 64)
	case "float64":
		_, err = strconv.ParseFloat(value, 64)
	}
	return errors.Is(err, strconv.ErrRange)
}

// valueError says what is wrong with a value, without the names of Go's parsing functions.
func valueError(invalid *pflag.InvalidValueError) error {
	kind := invalid.GetFlag().Value.Type()
	switch {
	case kind == "uint16":
		return errors.New("must be a whole number between 0 and 65535")
	case outOfRange(kind, invalid.GetValue()):
		return errors.New("the number is out of range")
	case kind == "duration":
		return errors.New("must be a duration with a unit, such as 500ms, 30s or 2h")
	case kind == "bool":
		return errors.New("must be true or false")
	case kind == "int" || kind == "int64":
		return errors.New("must be a whole number")
	case kind == "uint" || kind == "uint64":
		return errors.New("must be a positive whole number")
	case kind == "float64":
		return errors.New("must be a number")
	}
	return invalid.Unwrap()
}

// commandError rewords cobra's error for an unknown command, and returns other errors as they are.
func commandError(program string, err error) error {
	text, suggestions, _ := strings.Cut(err.Error(), "\n\nDid you mean this?\n")
	text, ok := strings.CutSuffix(text, fmt.Sprintf(" for %q", program))
	switch {
	case !ok || !strings.HasPrefix(text, "unknown command "):
		return err
	case suggestions != "":
		return fmt.Errorf("%s; did you mean %s?", text, strings.Join(strings.Fields(suggestions), " or "))
	}
	return fmt.Errorf("%s (see %s --help)", text, program)
}
