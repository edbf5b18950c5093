// Command release builds the release archives of the rashomon command:
//
//	go run ./internal/release -version v0.1.0
//
// Run it inside a checkout. The binaries need no C libraries and already have the overlay of
// package overlay, so they need neither Go nor sources. See docs/install.md.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"regexp"
	"slices"
	"strings"
	"syscall"
)

func main() {
	options, err := parseOptions(os.Args[1:], os.Stderr)
	if errors.Is(err, flag.ErrHelp) {
		return
	}
	if err == nil {
		ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
		err = release(ctx, options, os.Stderr)
		stop()
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "release:", err)
		os.Exit(1)
	}
}

type options struct {
	version   string
	platforms []platform
	out       string
}

type platform struct{ goos, goarch string }

func (p platform) String() string { return p.goos + "/" + p.goarch }

const allPlatforms = "linux/amd64,linux/arm64,darwin/amd64,darwin/arm64"

var versionPattern = regexp.MustCompile(`^v\d+\.\d+\.\d+(-[0-9A-Za-z.-]+)?$`)

func parseOptions(args []string, usage io.Writer) (o options, err error) {
	flags := flag.NewFlagSet("release", flag.ContinueOnError)
	flags.SetOutput(usage)
	flags.StringVar(&o.version, "version", "", "the version to stamp, such as v0.1.0 (required)")
	flags.StringVar(&o.out, "out", "dist", "the directory to write to, which must be new or empty")
	platforms := flags.String("platforms", allPlatforms, "the platforms to build for")
	if err := flags.Parse(args); err != nil {
		return o, err
	}
	if flags.NArg() > 0 {
		return o, fmt.Errorf("unexpected argument %q", flags.Arg(0))
	}
	if !versionPattern.MatchString(o.version) {
		return o, fmt.Errorf("-version %q: want a version such as v0.1.0 or v0.1.0-rc.1", o.version)
	}
	for name := range strings.SplitSeq(*platforms, ",") {
		name = strings.TrimSpace(name)
		if !slices.Contains(strings.Split(allPlatforms, ","), name) {
			return o, fmt.Errorf("-platforms: unknown platform %q; choose from %s", name, allPlatforms)
		}
		goos, goarch, _ := strings.Cut(name, "/")
		if p := (platform{goos, goarch}); !slices.Contains(o.platforms, p) {
			o.platforms = append(o.platforms, p)
		}
	}
	return o, nil
}
