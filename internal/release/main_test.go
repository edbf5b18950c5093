package main

import (
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestPlatformSelection(t *testing.T) {
	for args, want := range map[string][]platform{
		"-version v1.2.3": {{"linux", "amd64"}, {"linux", "arm64"}, {"darwin", "amd64"}, {"darwin", "arm64"}},
		"-version v1.2.3-rc.1 -platforms darwin/arm64,darwin/arm64": {{"darwin", "arm64"}},
	} {
		if o, err := parseOptions(strings.Fields(args), io.Discard); err != nil || !slices.Equal(o.platforms, want) {
			t.Errorf("%s: got %v, %v; want %v", args, o.platforms, err, want)
		}
	}
}

func TestBadOptions(t *testing.T) {
	for args, want := range map[string]string{
		"":                    "want a version such as v0.1.0",
		"-version 1.2.3":      "want a version such as v0.1.0",
		"-version v1.2.3/x":   "want a version such as v0.1.0",
		"-version v1.2.3 out": `unexpected argument "out"`,
		"-version v1.2.3 -platforms windows/amd64": `unknown platform "windows/amd64"`,
	} {
		if _, err := parseOptions(strings.Fields(args), io.Discard); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got error %v, want %q", args, err, want)
		}
	}
}

func TestEarlierReleaseIsKept(t *testing.T) {
	out := t.TempDir()
	earlier := filepath.Join(out, checksumsFile)
	must(t, os.WriteFile(earlier, []byte("earlier"), 0o644))
	if err := release(t.Context(), options{version: "v1.2.3", out: out}, io.Discard); err == nil || !strings.Contains(err.Error(), "is not empty") {
		t.Errorf("got error %v", err)
	}
	if text, err := os.ReadFile(earlier); string(text) != "earlier" {
		t.Errorf("the earlier file has %q, %v", text, err)
	}
}

func TestDarwinArchiveHasLinuxBinary(t *testing.T) {
	want := []binary{{"rashomon", platform{"darwin", "arm64"}}, {"rashomon-linux-arm64", platform{"linux", "arm64"}}}
	if got := binariesOf(platform{"darwin", "arm64"}); !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestFailedArchiveIsRemoved(t *testing.T) {
	name := filepath.Join(t.TempDir(), "a.tar.gz")
	if _, err := writeArchive(name, "a", []file{{name: "missing", source: name + ".missing"}}); err == nil {
		t.Error("no error for a missing file")
	}
	if _, err := os.Stat(name); !os.IsNotExist(err) {
		t.Errorf("the partial archive remains: %v", err)
	}
}
