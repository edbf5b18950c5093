package docker

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"runtime/debug"
	"slices"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/network"
	"github.com/testcontainers/testcontainers-go"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

// A runFunc is the user's function that starts a node. See [WorldOf].
type runFunc = func(context.Context, cluster.Place, testcontainers.ContainerCustomizer) (testcontainers.Container, error)

// A draft is what testcontainers is about to send to the engine. Changes to config, host and endpoints take effect.
type draft struct {
	request   testcontainers.ContainerRequest // with all hooks, also those of the library
	config    *container.Config
	host      *container.HostConfig
	endpoints map[string]*network.EndpointSettings
}

// An option is the customizer through which this package takes part in one call of a runFunc.
//
// A module may apply further options after it, so it does not read the settings from the request. It
// takes the engine's configuration from the modifiers, and acts on that in a hook.
type option struct {
	engine *engine
	// The stages of a container's creation. Created may be nil.
	customize func(*testcontainers.GenericContainerRequest) error
	creating  func(context.Context, draft) error
	created   testcontainers.ContainerHook

	request  *testcontainers.GenericContainerRequest
	networks []string // of the request, before customize
	draft    draft
	hooked   bool // creating was called
}

var errOverridden = errors.New("an option that comes after the node's option has replaced a modifier or the lifecycle hooks; pass the node's option last")

// Customize implements testcontainers.ContainerCustomizer.
func (o *option) Customize(request *testcontainers.GenericContainerRequest) error {
	if o.request == request {
		return nil
	} else if o.request != nil {
		return errors.New("the node's option was applied to a second container; each call must start one node")
	}
	o.request, o.networks = request, request.Networks
	if err := checkRequest(request); err != nil {
		return err
	}
	config, host, endpoints := request.ConfigModifier, request.HostConfigModifier, request.EndpointSettingsModifier
	request.ConfigModifier = func(to *container.Config) {
		applyDeprecatedConfig(request.ContainerRequest, to)
		if config != nil {
			config(to)
		}
		o.draft.config = to
	}
	request.HostConfigModifier = func(to *container.HostConfig) {
		applyDeprecatedHostConfig(request.ContainerRequest, to)
		if host != nil {
			host(to)
		}
		o.draft.host = to
	}
	request.EndpointSettingsModifier = func(to map[string]*network.EndpointSettings) {
		if len(o.networks) > 0 && to[o.networks[0]] == nil { // The modifier may expect it.
			to[o.networks[0]] = &network.EndpointSettings{}
		}
		if endpoints != nil {
			endpoints(to)
		}
		o.draft.endpoints = to
	}
	hooks := testcontainers.ContainerLifecycleHooks{PreCreates: []testcontainers.ContainerRequestHook{o.preCreate}}
	if o.created != nil {
		hooks.PostCreates = []testcontainers.ContainerHook{o.created}
	}
	request.LifecycleHooks = slices.Concat([]testcontainers.ContainerLifecycleHooks{hooks}, request.LifecycleHooks)
	request.Labels = maps.Clone(request.Labels) // Nodes may share the user's map, and testcontainers writes to it.
	return o.customize(request)
}

func (o *option) preCreate(ctx context.Context, request testcontainers.ContainerRequest) error {
	if o.draft.config == nil || o.draft.host == nil || o.draft.endpoints == nil {
		return errOverridden
	}
	o.hooked, o.draft.request = true, request
	return o.creating(ctx, o.draft)
}

// call calls run in a goroutine of its own, so that run or a hook may end with runtime.Goexit.
// It returns early if ctx ends.
func (o *option) call(ctx context.Context, run runFunc, place cluster.Place) (testcontainers.Container, error) {
	var started testcontainers.Container
	err := guarded(ctx, func() (err error) {
		started, err = o.start(ctx, run, place)
		return err
	})
	if err != nil {
		return nil, err
	}
	return started, nil
}

// start calls run, and creates the container if run has only filled in a request.
func (o *option) start(ctx context.Context, run runFunc, place cluster.Place) (testcontainers.Container, error) {
	started, err := run(ctx, place, o)
	switch {
	case err != nil && o.request != nil && ctx.Err() == nil: // A module finds its engine by itself.
		return started, errors.Join(o.engine.checkSameEngine(ctx, o.request.ProviderType), err)
	case err != nil, o.hooked:
		return started, err
	case o.request == nil:
		return nil, errors.New("the function that starts the node did not use the option that it was given")
	case started != nil:
		return nil, errOverridden
	}
	if namesProvider(o.request) {
		if err := o.engine.checkSameEngine(ctx, o.request.ProviderType); err != nil {
			return nil, err
		}
	}
	provider := newProvider(o.engine.api)
	if o.request.Logger != nil {
		provider.Logger = o.request.Logger
	}
	return provider.RunContainer(ctx, o.request.ContainerRequest)
}

var errGoexit = errors.New("the test's code ended its goroutine, as t.Fatal does")

// guarded calls user code, and turns a panic or runtime.Goexit into an error. It returns early if ctx ends.
func guarded(ctx context.Context, f func() error) error {
	done := make(chan error, 1)
	go func() {
		err := errGoexit
		defer func() {
			if problem := recover(); problem != nil {
				err = fmt.Errorf("panic: %v\n%s", problem, debug.Stack())
			}
			done <- err
		}()
		err = f()
	}()
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}
