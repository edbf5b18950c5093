package docker

import (
	"archive/tar"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/moby/moby/client"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/containerrules"
	"github.com/rashomon-io/rashomon/internal/testtier"
)

func TestDataDirs(t *testing.T) {
	container := cluster.Container{
		Volumes:  map[string]string{"/state": "own", "/srv/certs": "certs"},
		Settings: cluster.Settings{Tmpfs: map[string]string{"/cache": ""}},
	}
	shared := containerrules.SharedVolumes(
		map[string]cluster.Program{"n1": {Container: container}},
		map[string]cluster.Program{"setup": {Container: cluster.Container{Volumes: map[string]string{"/out": "certs"}}}})
	image := []string{"/data", "/data/wal", "/var/lib/db/", "/var/lib/db-2", "/var/lib/db/wal", "/var/log/db", "/cache", "/srv"}
	for _, test := range []struct {
		named, want []string
		err         string
	}{
		{named: nil, want: []string{"/data", "/state", "/var/lib/db", "/var/lib/db-2"}},
		{named: []string{}, want: []string{"/data"}},
		{named: []string{"/data/db"}, want: []string{"/data"}},
		{named: []string{"/var/log/db/"}, want: []string{"/data", "/var/log/db"}},
		{named: []string{"/cache/db"}, err: "/cache is a tmpfs"},
		{named: []string{"/srv"}, err: "/srv/certs is a volume that is shared"},
	} {
		got, err := dataDirs(cluster.Program{Container: container, DataDirs: test.named}, image, shared)
		if !slices.Equal(got, test.want) || (err != nil) != (test.err != "") || !strings.Contains(fmt.Sprint(err), test.err) {
			t.Errorf("%q: got %q, %v; want %q, %q", test.named, got, err, test.want, test.err)
		}
	}
	if got, err := dataDirs(cluster.Program{}, []string{"/data/"}, nil); got != nil || err != nil {
		t.Errorf("with a volume only at /data: got %q, %v; want none", got, err)
	}
}

// A power loss reaches a volume that the image declares, which starts with the image's files.
func TestImageVolumeIsOnTheFaultedDisk(t *testing.T) {
	testtier.Nightly(t, "is a second test of a fault in containers")
	needEngine(t)
	e, err := connect(t.Context())
	must(t, err)
	t.Cleanup(e.close)
	image := imageOf(t, e, "COPY --chown=7:8 Dockerfile /var/lib/store/initial\nVOLUME /var/lib/store\nUSER 7:8\n")
	c := started(t, cluster.Spec{Nodes: cluster.Names(1), Faults: []cluster.Fault{cluster.DiskFault, cluster.KillFault}, Program: func(place cluster.Place) cluster.Program {
		program := echo(place)
		program.Path, program.Container.Image = theirs, image
		program.Files = map[string][]byte{"conf": []byte("relative"), "/var/lib/store/conf": []byte("absolute")}
		return program
	}})
	if why := c.hello().Lacks[cluster.DiskFault]; why != "" {
		t.Skip(why)
	}
	packed, err := e.api.CopyFromContainer(t.Context(), c.nodes["n1"].target, client.CopyFromContainerOptions{SourcePath: c.nodes["n1"].stored("/var/lib/store/initial")})
	must(t, err)
	header, err := tar.NewReader(packed.Content).Next()
	packed.Content.Close()
	if err != nil || header.Uid != 7 || header.Gid != 8 || header.Size == 0 {
		t.Fatalf("the image's file is %+v, %v", header, err)
	}

	_, err = c.Activity(t.Context())
	must(t, err)
	expect(t, c, "n1", "keep old", "<nil>")
	expect(t, c, "n1", "write /var/lib/store/value new", "<nil>")
	activity, err := c.Activity(t.Context())
	must(t, err)
	if got := activity.Disks["n1"].Changed; !maps.Equal(got, map[string]int64{"kept": 3, "/var/lib/store/value": 3}) {
		t.Errorf("changed files are %v", got)
	}
	must(t, c.Kill(t.Context(), "n1"))
	must(t, c.HarmDisk(t.Context(), "n1", cluster.Unsynced))
	must(t, c.Start(t.Context(), "n1"))
	awaitServing(t, c, "n1")
	expect(t, c, "n1", "cat /var/lib/store/value", "open /var/lib/store/value: no such file or directory")
	expect(t, c, "n1", "cat /var/lib/store/conf", "absolute")
	expect(t, c, "n1", "cat /data/conf", "relative")

	copied := t.TempDir()
	must(t, c.Collect(t.Context(), "n1", copied))
	if kept, err := os.ReadFile(filepath.Join(copied, "kept")); string(kept) != "old" {
		t.Errorf("the copy of Place.Data has %q, %v", kept, err)
	}
}
