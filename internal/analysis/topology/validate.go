package topology

import (
	"errors"
	"fmt"
	"math"
)

// A description applies these rules to what the user wrote, and a trial applies them to its target, which may be written by hand.

// ValidateServing returns an error if a role is a dependency and also serves the clients.
func ValidateServing(serves, dependency bool) error {
	if serves && dependency {
		return errors.New("a dependency cannot serve the clients")
	}
	return nil
}

// ValidatePort returns an error unless port is a TCP port after which so many further ones can follow.
func ValidatePort(port, following int) error {
	if last := math.MaxUint16 - following; port < 1 || port > last {
		return fmt.Errorf("%d is out of range (want 1 to %d)", port, last)
	}
	return nil
}
