package docker

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/containerd/errdefs"
	"github.com/moby/moby/client"

	"github.com/rashomon-io/rashomon/internal/base/concurrently"
)

// A session is all that one cluster has in an engine: everything is labelled
// with it, and with the process that owns it.
type session string

const (
	sessionLabel = "io.rashomon.session"
	ownerLabel   = "io.rashomon.owner"
)

func newSession() session { return session(strings.ToLower(rand.Text()[:12])) }

func (s session) labels() map[string]string {
	return map[string]string{sessionLabel: string(s), ownerLabel: thisProcess().String()}
}

// label adds the session's labels to a map, which may be nil.
func (s session) label(labels *map[string]string) {
	if *labels == nil {
		*labels = map[string]string{}
	}
	maps.Copy(*labels, s.labels())
}

// name is that of one of the session's containers, networks or volumes.
func (s session) name(what string) string { return "rashomon-" + string(s) + "-" + what }

// remove removes everything of a session. It returns when there has been nothing for
// as long as patience says: an engine may be about to make something for a harness that
// has been killed meanwhile. If ctx ends before, the error says what is left.
func (e *engine) remove(ctx context.Context, s session, patience time.Duration) error {
	for last := time.Now(); ; {
		left, err := e.removeOnce(ctx, s)
		if left > 0 || err != nil {
			last = time.Now()
		} else if time.Since(last) >= patience {
			return e.removeImages(ctx, s)
		}
		if !concurrently.Sleep(ctx, 50*time.Millisecond) {
			return fmt.Errorf("could not remove all containers, networks and volumes; see `docker ps -a --filter label=%s=%s`: %w",
				sessionLabel, s, errors.Join(err, ctx.Err()))
		}
	}
}

// removeOnce returns how much there was to remove. A network or volume is in
// use as long as its containers are there; those go first. What the engine lists and
// does not find is not there: a busy one can list a container for ever that is gone.
func (e *engine) removeOnce(ctx context.Context, s session) (found int32, err error) {
	mine := labelled(sessionLabel + "=" + string(s))
	containers, err1 := e.api.ContainerList(ctx, client.ContainerListOptions{All: true, Filters: mine})
	networks, err2 := e.api.NetworkList(ctx, client.NetworkListOptions{Filters: mine})
	volumes, err3 := e.api.VolumeList(ctx, client.VolumeListOptions{Filters: mine})
	if err := errors.Join(err1, err2, err3); err != nil {
		return 0, err
	}
	var there atomic.Int32
	unlessGone := func(err error) error {
		if !errdefs.IsNotFound(err) {
			there.Add(1)
		}
		return unlessGone(err)
	}
	var first, then []func() error
	var containersWereGone bool
	for _, c := range containers.Items {
		first = append(first, func() error {
			_, err := e.api.ContainerRemove(ctx, c.ID, client.ContainerRemoveOptions{Force: true, RemoveVolumes: true})
			return unlessGone(err)
		})
	}
	for _, n := range networks.Items {
		then = append(then, func() error {
			_, err := e.api.NetworkRemove(ctx, n.ID, client.NetworkRemoveOptions{})
			if err != nil && containersWereGone && strings.Contains(err.Error(), "has active endpoints") {
				return e.removeUnusedNetwork(ctx, n.ID)
			}
			return unlessGone(err)
		})
	}
	for _, v := range volumes.Items {
		then = append(then, func() error {
			_, err := e.api.VolumeRemove(ctx, v.Name, client.VolumeRemoveOptions{})
			return unlessGone(err)
		})
	}
	err = together(first...)
	containersWereGone = there.Load() == 0
	err = errors.Join(err, together(then...))
	return there.Load(), err
}

// removeImages removes the images that testcontainers has built for a session, and the session's names of other images.
func (e *engine) removeImages(ctx context.Context, s session) error {
	images, err := e.api.ImageList(ctx, client.ImageListOptions{})
	for _, image := range images.Items {
		names := slices.DeleteFunc(image.RepoTags, func(tag string) bool { return !strings.HasPrefix(tag, s.aliasRepository()) })
		built := image.Labels[sessionLabel] == string(s)
		if built {
			names = []string{image.ID}
		}
		for _, name := range names {
			if _, failed := e.api.ImageRemove(ctx, name, client.ImageRemoveOptions{Force: built, PruneChildren: built}); !errdefs.IsConflict(failed) {
				err = errors.Join(err, unlessGone(failed))
			}
		}
	}
	return err
}

// removeUnusedNetwork removes a network that the engine considers in use although its containers are gone.
//
// The engine can keep the endpoint of a removed container, which is disconnected here. It can also miscount
// the endpoints, and then refuses to remove the network until it restarts (moby issue 42119). Such a network
// is left for a later sweep, because it is empty and must not fail this trial or the following ones.
func (e *engine) removeUnusedNetwork(ctx context.Context, id string) error {
	inspected, err := e.api.NetworkInspect(ctx, id, client.NetworkInspectOptions{})
	if err != nil {
		return unlessGone(err)
	}
	for _, endpoint := range inspected.Network.Containers {
		_, err := e.api.NetworkDisconnect(ctx, id, client.NetworkDisconnectOptions{Container: endpoint.Name, Force: true})
		if unlessGone(err) != nil {
			return err
		}
	}
	_, err = e.api.NetworkRemove(ctx, id, client.NetworkRemoveOptions{})
	if err != nil && strings.Contains(err.Error(), "has active endpoints") {
		return nil
	}
	return unlessGone(err)
}

// sweep removes the sessions whose owner was on this machine and is gone. It
// leaves alone what it cannot tell.
func (e *engine) sweep(ctx context.Context) error {
	owned := labelled(ownerLabel)
	containers, err1 := e.api.ContainerList(ctx, client.ContainerListOptions{All: true, Filters: owned})
	networks, err2 := e.api.NetworkList(ctx, client.NetworkListOptions{Filters: owned})
	volumes, err3 := e.api.VolumeList(ctx, client.VolumeListOptions{Filters: owned})
	if err := errors.Join(err1, err2, err3); err != nil {
		return err
	}
	dead := map[session]bool{}
	look := func(labels map[string]string) {
		if owner, ok := parseOwner(labels[ownerLabel]); ok && owner.isGone() {
			dead[session(labels[sessionLabel])] = true
		}
	}
	for _, c := range containers.Items {
		look(c.Labels)
	}
	for _, n := range networks.Items {
		look(n.Labels)
	}
	for _, v := range volumes.Items {
		look(v.Labels)
	}
	return concurrently.Each(slices.Collect(maps.Keys(dead)), func(s session) error { return e.remove(ctx, s, 0) })
}

func labelled(label string) client.Filters { return make(client.Filters).Add("label", label) }

// together runs the tasks at the same time and joins their errors.
func together(tasks ...func() error) error {
	return concurrently.Each(tasks, func(task func() error) error { return task() })
}

// unlessGone is the error of a removal, unless somebody else has removed the same
// thing at the same time.
func unlessGone(err error) error {
	if errdefs.IsNotFound(err) {
		return nil
	}
	return err
}
