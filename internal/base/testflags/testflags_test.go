package testflags

import (
	"flag"
	"os"
	"strings"
	"testing"
)

func TestFilter(t *testing.T) {
	set := flag.NewFlagSet("test", flag.ContinueOnError)
	for _, name := range []string{"broken", "test.v", "test.short"} {
		set.Bool(name, false, "")
	}
	for _, name := range []string{"peer", "test.run"} {
		set.Func(name, "", func(string) error { return nil })
	}
	for arguments, want := range map[string]string{
		"-test.v -test.run X":                    "",
		"-test.run=X -broken -test.short=true":   "-broken -test.short=true",
		"--peer a -peer=b=c -peer -test.v":       "--peer=a -peer=b=c -peer=-test.v",
		"-undefined=1 -broken=false one -test.v": "-broken=false one -test.v",
		"-test.v -- -broken":                     "-- -broken",
	} {
		if got := strings.Join(filter(strings.Fields(arguments), set), " "); got != want {
			t.Errorf("%s: got %q, want %q", arguments, got, want)
		}
	}
}

var mode = flag.String("mode", "", "set by TestAdopt")

func TestAdopt(t *testing.T) {
	arguments := os.Args
	t.Cleanup(func() { os.Args, *mode = arguments, "" })
	os.Args = []string{"store.test", "-test.run=X", "-mode", "two words"}
	name, value, _ := strings.Cut(Environ()[0], "=")
	t.Setenv(name, value)
	if err := Adopt(); err != nil || *mode != "two words" {
		t.Errorf("-mode is %q, %v", *mode, err)
	}
}
