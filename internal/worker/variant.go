package worker

import (
	"context"
	"debug/buildinfo"
	"io"
	"runtime"
	"runtime/debug"
	"slices"

	"github.com/goccy/go-yaml"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/base/yamlfile"
	"github.com/rashomon-io/rashomon/internal/build/overlay"
	"github.com/rashomon-io/rashomon/internal/build/rebuild"
	"github.com/rashomon-io/rashomon/internal/build/slim"
)

// Variant returns the build tags of the slim worker that simulates the target, or "" if that takes the
// whole running program. Targets of one variant can share workers.
func Variant(target harness.Target) string {
	if !slim.Replaces() {
		return ""
	}
	parts := partsOf(target)
	if parts == nil {
		return ""
	}
	return slim.Tags(parts...)
}

// partsOf returns what a built-in target or a target file needs, or nil if that is not known.
func partsOf(target harness.Target) []slim.Part {
	if target.File == "" {
		if part, builtIn := slim.OfTarget[target.Name]; builtIn {
			return []slim.Part{part}
		}
		return nil
	}
	content, err := yamlfile.Read(target.File)
	var document any
	if err != nil || yaml.Unmarshal(content, &document) != nil {
		return nil
	}
	return append(partsOfKeys(document), slim.Files)
}

// partsOfKeys looks at every depth, because steps occur in many places. A part too many only costs time.
func partsOfKeys(value any) (parts []slim.Part) {
	switch value := value.(type) {
	case []any:
		for _, element := range value {
			parts = append(parts, partsOfKeys(element)...)
		}
	case map[string]any:
		for key, element := range value {
			if part, needed := slim.OfKey[key]; needed {
				parts = append(parts, part)
			}
			parts = append(parts, partsOfKeys(element)...)
		}
	}
	return parts
}

// variantOf returns the variant of a worker's executable.
func variantOf(path string) (string, error) {
	info, err := buildinfo.ReadFile(path)
	if err != nil || info.Path != slim.Package {
		return "", err
	}
	return xslices.Find(info.Settings, func(s debug.BuildSetting) bool { return s.Key == "-tags" }).Value, nil
}

// buildVariant builds a worker with the patched runtime and further flags of go build, and returns its path.
func buildVariant(ctx context.Context, variant string, progress io.Writer, flags ...string) (string, error) {
	defer showBuild(progress)()
	program, err := rebuild.Own(ctx, rebuild.Command)
	if err != nil {
		return "", err
	}
	toolchain, err := overlay.Prepare(ctx, program.In)
	if err != nil {
		return "", err
	}
	kind := rebuild.Kind{
		GOOS: runtime.GOOS, GOARCH: runtime.GOARCH, Go: toolchain.Go,
		Env: append(toolchain.Env, "GOTOOLCHAIN=local"), Flags: slices.Concat(toolchain.Flags, flags),
	}
	if variant != "" {
		return slim.Build(ctx, variant, kind, nil)
	}
	return program.Build(ctx, kind, nil)
}
