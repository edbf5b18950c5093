//go:build rashomon_slim

package published

import (
	"context"
	"errors"

	"github.com/rashomon-io/rashomon/targets/images"
)

func ensure(context.Context, images.Definition, func(string)) error {
	return errors.New("a worker of the simulation has no Docker client")
}
