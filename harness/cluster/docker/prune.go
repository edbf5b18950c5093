package docker

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"github.com/containerd/errdefs"
	"github.com/moby/moby/client"
	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/internal/base/lockfile"
	"github.com/rashomon-io/rashomon/internal/build/rebuild"
)

// holdImages keeps other processes of this user from removing old images, until release is called. Whoever
// has found an image needs that until a container has it: the engine would look for a lost one on the Internet.
func holdImages() (release func()) {
	release, err := lockImages(unix.LOCK_SH)
	if err != nil { // as without a cache: then this process removes none, either
		return func() {}
	}
	return release
}

// lockImages takes the lock, together with others or alone, until release is called or the process ends.
func lockImages(how int) (release func(), err error) {
	dir, err := rebuild.Cache()
	if err != nil {
		return nil, err
	}
	lock, err := lockfile.Take(filepath.Join(dir, "images.lock"), 0o644, how)
	if err != nil {
		return nil, err
	}
	return func() { lock.Close() }, nil
}

// pruneHelpers removes the unused helper images that a new build of the same program has replaced, and
// those of other programs that are older than an hour. The caller's own images must be in use.
func (e *engine) pruneHelpers(ctx context.Context) error {
	return errors.Join(e.prune(ctx, imageLabel, time.Hour), e.pruneReplaced(ctx, e.replaced))
}

func (e *engine) pruneReplaced(ctx context.Context, mains []string) (err error) {
	for _, main := range mains {
		err = errors.Join(err, e.prune(ctx, imageLabel+"="+main, 0))
	}
	return err
}

// prune removes images with the label that are older and that no container needs, unless somebody is about
// to need one. Then a later Build does it.
//
// It removes them by ID, because with the containerd store the engine's own prune breaks every running pull.
func (e *engine) prune(ctx context.Context, label string, older time.Duration) error {
	release, err := lockImages(unix.LOCK_EX | unix.LOCK_NB)
	if err != nil {
		return nil
	}
	defer release()
	ctx, cancel := context.WithTimeout(ctx, engineTimeout)
	defer cancel()
	images, err := e.api.ImageList(ctx, client.ImageListOptions{Filters: labelled(label)})
	if err != nil {
		return fmt.Errorf("list old rashomon images: %w", err)
	}
	for _, image := range images.Items {
		if older > 0 && time.Since(time.Unix(image.Created, 0)) < older {
			continue
		}
		_, err := e.api.ImageRemove(ctx, image.ID, client.ImageRemoveOptions{PruneChildren: true})
		if unlessGone(err) != nil && !errdefs.IsConflict(err) { // a conflict: it is in use
			return fmt.Errorf("remove old rashomon images: %w", err)
		}
	}
	return nil
}
