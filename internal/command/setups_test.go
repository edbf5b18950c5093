package command

import (
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/rashomon-io/rashomon/targets"
)

// Both ways to get an image must use the engine that the docker world finds, which here is not
// the default one.
func TestImagesUseTheWorldsEngine(t *testing.T) {
	var inspected atomic.Int32
	engine := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.Contains(r.URL.Path, "/images/") {
			inspected.Add(1)
		}
		io.WriteString(w, "{}") // it has every image
	}))
	defer engine.Close()
	home := t.TempDir()
	if err := os.WriteFile(filepath.Join(home, ".testcontainers.properties"), []byte("tc.host=tcp://"+engine.Listener.Addr().String()), 0o644); err != nil {
		t.Fatal(err)
	}
	t.Setenv("HOME", home)
	t.Setenv("DOCKER_HOST", "")

	command := Command{Name: "rashomon", Targets: targets.All}
	for _, name := range []string{"127.0.0.1:1/store", "nats"} {
		inspected.Store(0)
		var stderr strings.Builder
		if code := command.run([]string{"images", name}, io.Discard, &stderr); code != 0 || inspected.Load() == 0 {
			t.Errorf("images %s: exit code %d after %d requests to the engine: %s", name, code, inspected.Load(), &stderr)
		}
	}
}

func TestCutChdir(t *testing.T) {
	for _, test := range []struct{ args, dir, flag, rest string }{
		{"", ".", "", ""},
		{"./store -run X", ".", "", "./store -run X"},
		{"-C tests . -v", "tests", "-C tests", ". -v"},
		{"--C=tests .", "tests", "--C=tests", "."},
		{"-C", ".", "", "-C"},
	} {
		dir, flag, rest := cutChdir(strings.Fields(test.args))
		if dir != test.dir || !slices.Equal(flag, strings.Fields(test.flag)) || !slices.Equal(rest, strings.Fields(test.rest)) {
			t.Errorf("%q: got %q, %q, %q", test.args, dir, flag, rest)
		}
	}
}
