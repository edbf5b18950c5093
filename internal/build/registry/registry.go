// Package registry says whether Rashomon may pull a missing image from a container registry.
package registry

import (
	"errors"
	"os"
)

// NoPull is the environment variable that forbids pulls if it is not empty.
const NoPull = "RASHOMON_NO_PULL"

// CheckPull returns an error if the user has forbidden pulls.
func CheckPull() error {
	if os.Getenv(NoPull) != "" {
		return errors.New(NoPull + " is set")
	}
	return nil
}
