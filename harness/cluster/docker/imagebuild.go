package docker

import (
	"archive/tar"
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	goarchive "github.com/moby/go-archive"
	"github.com/moby/moby/api/types/jsonstream"
	"github.com/moby/moby/client"
	"github.com/moby/patternmatcher/ignorefile"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/live"
)

const (
	// buildLabel marks the images of Services.Builds.
	buildLabel = "io.rashomon.build"
	// sentDockerfile is the Dockerfile's name in the context that the engine receives. The real one may
	// be outside the context, inline or ignored.
	sentDockerfile = ".rashomon.Dockerfile"
	dockerignore   = ".dockerignore"
	// buildOutputLimit is how many bytes of a failed build's output its error quotes.
	buildOutputLimit = 2000
)

// imageOf returns a container's image, which the engine has from then on.
func (c *containers) imageOf(ctx context.Context, container cluster.Container, progress func(string)) (string, error) {
	if id := c.built[container.Image]; id != "" {
		return id, nil
	}
	return c.engine.imageOf(ctx, container, progress)
}

// buildImages builds Services.Builds. The engine's cache makes that quick if nothing has changed.
func (c *containers) buildImages(ctx context.Context) error {
	c.built = map[string]string{}
	ids := map[string]string{} // by tag, so that services with the same build share it
	for _, name := range slices.Sorted(maps.Keys(c.spec.Services.Builds)) {
		build := c.spec.Services.Builds[name]
		if build.Fallback {
			if _, err := c.engine.imageOf(ctx, cluster.Container{Image: name}, c.spec.Progress); err == nil {
				c.report("using the existing image %s; set \"pull_policy: build\" to build it from %s", name, build.Context)
				continue
			}
		}
		tag := buildTag(build)
		if ids[tag] == "" {
			done := live.Step(c.spec.Progress, "building the image in "+build.Context)
			id, err := c.engine.build(ctx, tag, build)
			done()
			if err != nil {
				return fmt.Errorf("build the image in %s: %w", build.Context, err)
			}
			ids[tag] = id
		}
		c.built[name] = ids[tag]
	}
	return nil
}

// buildTag names a build by its settings. A new build takes the tag from the previous one, which
// `docker image prune` then removes. The user's own tags are never changed.
func buildTag(build cluster.Build) string {
	return fmt.Sprintf("rashomon/build:%.8x", sha256.Sum256(fmt.Appendf(nil, "%#v", build)))
}

// build builds an image and returns its ID.
func (e *engine) build(ctx context.Context, tag string, build cluster.Build) (id string, err error) {
	sources, err := buildContext(build)
	if err != nil {
		return "", err
	}
	defer sources.Close()
	args := map[string]*string{}
	for name, value := range build.Args {
		args[name] = &value
	}
	result, err := e.api.ImageBuild(ctx, sources, client.ImageBuildOptions{
		Tags: []string{tag}, Dockerfile: sentDockerfile, BuildArgs: args, Target: build.Target, NoCache: build.NoCache,
		Labels: map[string]string{buildLabel: ""}, Remove: true, ForceRemove: true,
	})
	if err != nil {
		return "", err
	}
	defer result.Body.Close()
	if err := awaitBuild(result.Body); err != nil {
		return "", err
	}
	inspected, err := e.api.ImageInspect(ctx, tag)
	return inspected.ID, err
}

// awaitBuild reads the engine's messages about a build until it ends.
func awaitBuild(messages io.Reader) error {
	var output string
	for decoder := json.NewDecoder(messages); ; {
		var message jsonstream.Message
		switch err := decoder.Decode(&message); {
		case errors.Is(err, io.EOF):
			return nil
		case err != nil:
			return err
		case message.Error != nil:
			return fmt.Errorf("%s (if the Dockerfile needs BuildKit or registry credentials, build the image first and set image to its name)\n%s",
				message.Error.Message, strings.TrimSpace(output))
		}
		output += message.Stream
		output = output[max(0, len(output)-buildOutputLimit):]
	}
}

// buildContext returns a tar archive of the files that .dockerignore lets through, and the Dockerfile.
func buildContext(build cluster.Build) (io.ReadCloser, error) {
	dir, err := filepath.EvalSymlinks(build.Context)
	if err != nil {
		return nil, err
	}
	dockerfile, ignoreFile := []byte(build.Inline), filepath.Join(dir, dockerignore)
	if build.Inline == "" {
		if dockerfile, err = os.ReadFile(build.Dockerfile); err != nil {
			return nil, err
		}
		if _, err := os.Stat(build.Dockerfile + dockerignore); err == nil {
			ignoreFile = build.Dockerfile + dockerignore
		}
	}
	rules, err := os.ReadFile(ignoreFile)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	excluded, err := ignorefile.ReadAll(bytes.NewReader(rules))
	if err != nil {
		return nil, fmt.Errorf("%s: %w", ignoreFile, err)
	}
	files, err := goarchive.TarWithOptions(dir, &goarchive.TarOptions{ExcludePatterns: excluded, ChownOpts: &goarchive.ChownOpts{}})
	if err != nil {
		return nil, fmt.Errorf("%s: %w", ignoreFile, err)
	}
	file := func(content []byte) goarchive.TarModifierFunc {
		return func(name string, _ *tar.Header, _ io.Reader) (*tar.Header, []byte, error) {
			return &tar.Header{Name: name, Mode: 0o644, Typeflag: tar.TypeReg}, content, nil
		}
	}
	// The engine removes these two from the context, because the second lists them.
	return goarchive.ReplaceFileTarWrapper(files, map[string]goarchive.TarModifierFunc{
		sentDockerfile: file(dockerfile),
		dockerignore:   file([]byte(dockerignore + "\n" + sentDockerfile + "\n")),
	}), nil
}
