//go:build !rashomon_slim

package published

import (
	"context"

	"github.com/rashomon-io/rashomon/harness/cluster/docker"
	"github.com/rashomon-io/rashomon/targets/images"
)

// ensure pulls or builds the image, unless the engine has it.
func ensure(ctx context.Context, image images.Definition, progress func(string)) error {
	engine, err := docker.Client(ctx)
	if err != nil {
		return err
	}
	defer engine.Close()
	_, err = image.Ensure(ctx, engine, progress)
	return err
}
