package docker

import (
	"context"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"testing"

	"github.com/moby/moby/client"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/build/imagefiles"
	"github.com/rashomon-io/rashomon/internal/testtier"
)

func TestImageFiles(t *testing.T) {
	testtier.Nightly(t, "tests a further way to describe a container")
	e := engineOf(t)
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	build := cluster.Build{Context: t.TempDir(), Inline: `FROM scratch
COPY --chown=7:8 . /data/
VOLUME /data /absent
ENV PATH=/bin
USER 7
WORKDIR /work
EXPOSE 90 100 53/udp
HEALTHCHECK CMD check it
CMD ["serve"]`}
	must(t, os.WriteFile(filepath.Join(build.Context, "seed"), []byte(build.Context), 0o600))
	image, err := imagefiles.Get(t.Context(), cluster.Container{Image: "built"}, map[string]cluster.Build{"built": build}, nil)
	must(t, err)
	defer func() { // This fails if a container is left.
		_, err := e.api.ImageRemove(context.WithoutCancel(t.Context()), image.ID, client.ImageRemoveOptions{PruneChildren: true})
		must(t, err)
	}()
	want := &imagefiles.Image{
		ID: image.ID, Cmd: []string{"serve"}, Env: []string{"PATH=/bin"}, User: "7", WorkDir: "/work",
		Volumes: []string{"/absent", "/data"}, Ports: []int{90, 100}, Health: cluster.Check{Command: []string{"/bin/sh", "-c", "check it"}}, Files: image.Files,
	}
	if !reflect.DeepEqual(image, want) {
		t.Errorf("got %+v, want %+v", image, want)
	}
	owned := slices.DeleteFunc(slices.Clone(image.Files), func(f imagefiles.File) bool { return f.UID != 7 || f.GID != 8 })
	if len(owned) != 2 || owned[0].Path != "/data" || owned[1].Path != "/data/seed" || owned[1].Mode != 0o100600 {
		t.Fatalf("the volume's files are missing from %+v", image.Files)
	}
	if contents, err := os.ReadFile(owned[1].Contents); string(contents) != build.Context {
		t.Errorf("got the contents %q, %v", contents, err)
	}
	equivalent, err := imagefiles.Get(t.Context(), cluster.Container{Image: localRegistry + "absent", Equivalent: buildTag(build)}, nil, nil)
	if !reflect.DeepEqual(equivalent, image) {
		t.Errorf("got the equivalent %+v, %v", equivalent, err)
	}
}
