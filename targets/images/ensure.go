//go:build !rashomon_slim

package images

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"sync"
	"time"

	"github.com/containerd/errdefs"
	"github.com/moby/moby/client"

	"github.com/rashomon-io/rashomon/internal/build/registry"
)

// Bounds of what may take long.
const (
	pullPatience  = 20 * time.Second // without any progress of a pull
	buildDeadline = 10 * time.Minute // of a build, and of waiting for another process's
)

// refusals remembers for the life of the process why an image could not be
// pulled, so that only the first Ensure waits for a registry that does not answer.
var refusals sync.Map // of references to errors

// Ensure returns the reference of an image that is present in the engine and
// does what the image of that name does: the image itself if it is present,
// else its local equivalent if that is, else the image if it can be pulled,
// else its local equivalent, built now. An equivalent is preferred to a pull so
// that later processes do not wait for the registry again; "docker pull" ends
// its use.
//
// If the environment variable RASHOMON_NO_PULL is not empty, no registry is asked.
//
// Pulls are anonymous. Each step writes one line to progress. Ensure may be
// called concurrently; concurrent builds, of other processes too, wait for each
// other. When ctx ends, an unfinished build leaves nothing behind. An error is
// one line, with what was tried and what to do.
func Ensure(ctx context.Context, engine *client.Client, name string, progress io.Writer) (string, error) {
	d := Definition{Image: name}
	for _, known := range list() {
		if known.Image == name {
			d = known
		}
	}
	return d.Ensure(ctx, engine, func(step string) { fmt.Fprintln(progress, step) })
}

// Ensure is the function Ensure for the definition's image.
func (d Definition) Ensure(ctx context.Context, engine *client.Client, progress func(string)) (string, error) {
	image, err := d.ensure(ctx, engine, func(step string) { progress(fmt.Sprintf("image %s: %s", d.Image, step)) })
	if err != nil && ctx.Err() != nil { // not what happened to break off
		return "", fmt.Errorf("image %s: interrupted: %w", d.Image, ctx.Err())
	}
	if err != nil {
		return "", fmt.Errorf("image %s: %w", d.Image, err)
	}
	return image, nil
}

func (d Definition) ensure(ctx context.Context, engine *client.Client, say func(string)) (string, error) {
	if found, err := present(ctx, engine, d.Image); found || err != nil {
		return d.Image, err
	}
	known := len(d.packages) > 0 || d.server.Name != ""
	if known {
		local := d.Local()
		if found, err := present(ctx, engine, local); found || err != nil {
			say("using the local equivalent " + local)
			return local, err
		}
	}

	refusal := refused(ctx, engine, d.Image, say)
	if refusal == nil || ctx.Err() != nil {
		return d.Image, refusal
	}

	if !known {
		return "", fmt.Errorf("pull failed (%w) and there is no local equivalent; copy the image to this machine with docker save and docker load", refusal)
	}
	if err := build(ctx, engine, d, say); err != nil {
		return "", fmt.Errorf("pull failed (%w) and so did the local build (%w)", refusal, err)
	}
	return d.Local(), nil
}

// refused returns nil if the image could be pulled.
func refused(ctx context.Context, engine *client.Client, name string, say func(string)) error {
	if err := registry.CheckPull(); err != nil {
		return err
	}
	if err, known := refusals.Load(name); known {
		return err.(error)
	}
	err := pull(ctx, engine, name, pullPatience, say)
	if err != nil && ctx.Err() == nil {
		refusals.Store(name, err)
	}
	return err
}

func present(ctx context.Context, engine *client.Client, name string) (bool, error) {
	_, err := engine.ImageInspect(ctx, name)
	if errdefs.IsNotFound(err) {
		return false, nil
	}
	return err == nil, err
}

// pull pulls an image that shows some progress at least once per patience.
func pull(ctx context.Context, engine *client.Client, name string, patience time.Duration, say func(string)) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	stall := time.AfterFunc(patience, func() { cancel(fmt.Errorf("no progress for %v", patience)) })
	defer stall.Stop()

	say("pulling")
	response, err := engine.ImagePull(ctx, name, client.ImagePullOptions{})
	if err != nil {
		return cmp.Or(context.Cause(ctx), err)
	}
	layers := map[string]int64{} // bytes downloaded
	told := time.Now()
	for message, err := range response.JSONMessages(ctx) {
		if err != nil {
			return cmp.Or(context.Cause(ctx), err)
		}
		if message.Error != nil {
			return message.Error
		}
		stall.Reset(patience)
		if message.Status == "Downloading" && message.Progress != nil {
			layers[message.ID] = message.Progress.Current
		}
		if time.Since(told) >= tellEvery {
			told = time.Now()
			var bytes int64
			for _, layer := range layers {
				bytes += layer
			}
			say(fmt.Sprintf("pulling, %d MB so far", bytes/1e6))
		}
	}
	return nil
}
