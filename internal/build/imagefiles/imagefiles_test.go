package imagefiles

import (
	"archive/tar"
	"bytes"
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/usercache"
	"github.com/rashomon-io/rashomon/internal/build/gobuild"
)

// engineVariable makes the fake engine "absent" or "stuck".
const engineVariable = "FAKE_ENGINE"

func init() {
	Register(func(_ context.Context, progress func(string)) (Engine, error) {
		if os.Getenv(engineVariable) == "absent" {
			return nil, errors.New("no engine")
		}
		return fake(progress), nil
	})
}

// A fake reports its calls as progress. An image's name is its number of files.
type fake func(string)

func (f fake) Resolve(_ context.Context, c cluster.Container, builds map[string]cluster.Build) (Image, bool, error) {
	f("resolve")
	return Image{ID: c.Image}, len(builds) > 0, nil
}

func (f fake) Export(ctx context.Context, id string, read func(io.Reader) error) error {
	f("export")
	if os.Getenv(engineVariable) == "stuck" {
		<-ctx.Done()
		return ctx.Err()
	}
	var files []tar.Header
	count, _ := strconv.Atoi(id)
	for n := range count {
		files = append(files, regular("a-name-as-long-as-a-typical-path-in-an-image-"+strconv.Itoa(n), "text"))
	}
	return read(bytes.NewReader(archiveOf(files...)))
}

// regular keeps the contents in Linkname, for archiveOf.
func regular(name, contents string) tar.Header {
	return tar.Header{Typeflag: tar.TypeReg, Name: name, Linkname: contents, Size: int64(len(contents)), Mode: 0o4600, Uid: 7, Gid: 8}
}

func archiveOf(headers ...tar.Header) []byte {
	var archive bytes.Buffer
	w := tar.NewWriter(&archive)
	for _, h := range headers {
		if err := w.WriteHeader(&h); err != nil {
			panic(err)
		}
		_, _ = io.WriteString(w, h.Linkname[:h.Size])
	}
	w.Close()
	return archive.Bytes()
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func emptyCache(t testing.TB) (root string) {
	t.Setenv("HOME", t.TempDir())
	t.Setenv("XDG_CACHE_HOME", "")
	dir, err := os.UserCacheDir()
	must(t, err)
	return filepath.Join(dir, "rashomon", "images")
}

func newInvocation(t *testing.T) {
	dir, err := gobuild.Invocation()
	must(t, errors.Join(err, os.RemoveAll(dir), os.Mkdir(dir, 0o755)))
}

// get checks the progress and the error of a call.
func get(t testing.TB, name string, builds map[string]cluster.Build, want ...string) *Image {
	t.Helper()
	var got []string
	image, err := Get(t.Context(), cluster.Container{Image: name}, builds, func(step string) { got = append(got, step) })
	if err != nil {
		got = append(got, err.Error())
	}
	if !slices.EqualFunc(got, want, strings.Contains) {
		t.Fatalf("got %q, want %q", got, want)
	}
	return image
}

func TestGet(t *testing.T) {
	emptyCache(t)
	builds := map[string]cluster.Build{"2": {Context: "/src"}}
	first := get(t, "1", builds, "resolve", "export")
	get(t, "2", builds, "resolve", "export")
	get(t, "2", builds)
	newInvocation(t)
	get(t, "1", nil, "resolve")

	t.Setenv(engineVariable, "absent")
	hook := connect
	defer func() { connect = hook }()
	for _, reason := range []string{"no engine", "rashomontest/containers"} {
		newInvocation(t)
		if again := get(t, "1", nil, "using the cached copy"); !reflect.DeepEqual(again, first) {
			t.Errorf("got %v, want %v", again, first)
		}
		get(t, "2", builds, "building the image in /src needs Docker")
		get(t, "2", nil, reason)
		connect = nil
	}
	must(t, os.Remove(first.Files[0].Contents))
	newInvocation(t)
	get(t, "1", nil, "damaged")
}

func TestDamagedEntryIsExportedAgain(t *testing.T) {
	emptyCache(t)
	for _, name := range []string{"0", indexName} {
		file := filepath.Join(get(t, "1", nil, "resolve", "export").Files[0].Contents, "..", name)
		must(t, errors.Join(os.Chmod(file, 0o644), os.WriteFile(file, []byte("TEXT"), 0)))
		if name != indexName {
			newInvocation(t)
		}
	}
	get(t, "1", nil, "resolve", "export")
}

func TestInterruptionThenConcurrentCalls(t *testing.T) {
	root := emptyCache(t)
	t.Setenv(engineVariable, "stuck")
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	if _, err := Get(ctx, cluster.Container{Image: "9"}, nil, func(string) { cancel() }); !errors.Is(err, context.Canceled) || usercache.Dirs(root) != nil {
		t.Fatalf("got %v and the entries %q", err, usercache.Dirs(root))
	}
	t.Setenv(engineVariable, "")
	var calls sync.WaitGroup
	var steps atomic.Int32
	for n := range 6 {
		calls.Go(func() {
			if _, err := Get(t.Context(), cluster.Container{Image: "9", Equivalent: strconv.Itoa(n % 2)}, nil, func(string) { steps.Add(1) }); err != nil {
				t.Error(err)
			}
		})
	}
	calls.Wait()
	if steps.Load() != 3 {
		t.Errorf("got %d steps, want two resolutions and one export", steps.Load())
	}
}

func TestTrimKeepsWhatIsInUse(t *testing.T) {
	root := emptyCache(t)
	used := filepath.Dir(get(t, "1", nil, "resolve", "export").Files[0].Contents)
	t.Setenv(usercache.Variable, "0")
	unused := filepath.Join(root, "unused-1")
	must(t, os.CopyFS(unused, os.DirFS(used)))
	for _, dir := range []string{used, unused} {
		must(t, os.Chtimes(dir, time.Time{}, time.Unix(1, 0)))
	}
	_, err := store(t.Context(), root, fake(func(string) {}), Image{ID: "2"})
	must(t, err)
	if left := usercache.Dirs(root); slices.Contains(left, unused) || !slices.Contains(left, used) {
		t.Errorf("got the entries %q", left)
	}
}

func TestUnpack(t *testing.T) {
	hard := tar.Header{Typeflag: tar.TypeLink, Name: "hard", Linkname: "./a/\xff\n"}
	soft := tar.Header{Typeflag: tar.TypeSymlink, Name: "soft", Linkname: "../a"}
	archive := archiveOf(tar.Header{Name: "./"}, regular("../../a//\xff\n", "x"), hard, soft,
		tar.Header{Typeflag: tar.TypeFifo, Name: "pipe"}, regular("z", "old"), regular("/z", ""))
	var image Image
	must(t, image.unpack(bytes.NewReader(archive), t.TempDir()))
	want := []File{
		{"/a", 0o40755, 0, 0, 0, 0, "", ""},
		{"/a/\xff\n", 0o104600, 7, 8, 1, 0, "", "1"},
		{"/hard", 0o104600, 7, 8, 1, 0, "", "1"},
		{"/soft", 0o120777, 0, 0, 4, 0, "../a", ""},
		{"/z", 0o104600, 7, 8, 0, 0, "", "6"},
	}
	if !slices.Equal(image.Files, want) {
		t.Errorf("got %v, want %v", image.Files, want)
	}
	invalid := [][]byte{archiveOf(hard), archiveOf(soft, regular("soft/x", ""))}
	for n := 0; n < len(archive); n += 256 {
		invalid = append(invalid, archive[:n])
	}
	for n, archive := range invalid {
		if new(Image).unpack(bytes.NewReader(archive), t.TempDir()) == nil {
			t.Errorf("invalid archive %d was accepted", n)
		}
	}
}

func TestIndex(t *testing.T) {
	image := &Image{"id", []string{"a", ""}, []string{"1:"}, []string{"A=\n"}, "u", "/w", []string{"/v"}, []int{1, 2}, "INT",
		cluster.Check{Command: []string{"h"}, Timeout: 1, StartPeriod: 2, Interval: 3, Retries: 4}, []File{{"/\xff", 1, 2, 3, 4, -5, "t", "6"}}}
	index := string(encode(image))
	if got, err := decode(index); !reflect.DeepEqual(got, image) {
		t.Errorf("got %v, %v", got, err)
	}
	for n := range len(index) {
		for _, damaged := range []string{index[:n], index[:n] + "?" + index[n+1:]} {
			if _, err := decode(damaged); err == nil {
				t.Errorf("%q was accepted", damaged)
			}
		}
	}
}

func TestLookUpUser(t *testing.T) {
	t.Chdir(t.TempDir())
	var image Image
	must(t, image.unpack(bytes.NewReader(archiveOf(
		tar.Header{Typeflag: tar.TypeSymlink, Name: "etc", Linkname: "real"},
		regular("real/passwd", "root:x:0:0::/root:/bin/sh\n\ndb:x:5:6::/db\r\nshort:x:9"), regular("real/group", "staff:x:50:\nssl:x:4:web,db\nother:x:8:dba"),
	)), "."))
	type account struct {
		uid, gid uint32
		home     string
	}
	for user, want := range map[string]account{
		"": {0, 0, "/root"}, "db": {5, 6, "/db"}, "5:": {5, 6, "/db"}, "db:staff": {5, 50, "/db"}, ":3": {0, 3, "/root"}, "77": {77, 0, "/"}, "short": {9, 0, "/"},
	} {
		if uid, gid, home, err := image.LookUpUser(user); err != nil || want != (account{uid, gid, home}) {
			t.Errorf("%q: got %d, %d, %q, %v", user, uid, gid, home, err)
		}
	}
	for user, want := range map[string][]uint32{"": {0, 50, 99}, "db": {4, 6, 50, 99}, "5": {4, 6, 50, 99}, "db:staff": {50, 99}, "77": {0, 50, 99}} {
		if got, err := image.Groups(user, []string{"99", "staff"}); err != nil || !slices.Equal(got, want) {
			t.Errorf("%q has the groups %d, %v; want %d", user, got, err, want)
		}
	}
	for _, user := range []string{"nobody", "db:none", "-1"} {
		if _, _, _, err := image.LookUpUser(user); err == nil {
			t.Errorf("%q was found", user)
		}
	}
}

func BenchmarkCachedGet(b *testing.B) {
	emptyCache(b)
	get(b, "15000", nil, "resolve", "export")
	for b.Loop() {
		get(b, "15000", nil)
	}
}
