package gobuild

import (
	"bytes"
	"context"
	"encoding/json"
	"os"
	"slices"
	"strings"
)

// A listed is a package as go list describes it.
type listed struct {
	ImportPath, Dir            string
	Standard                   bool
	GoFiles, CgoFiles, Imports []string
	Module                     struct{ Path string }
}

// list returns the packages that pkg depends on, except the standard library, followed by pkg itself.
func (g goTool) list(ctx context.Context, flags []string, pkg string) (packages []listed, err error) {
	flags, _, _ = splitCoverFlags(flags)
	text, err := g.run(ctx, slices.Concat([]string{"list", "-deps", "-json=ImportPath,Dir,Standard,GoFiles,CgoFiles,Imports,Module"}, flags, []string{pkg})...)
	if err != nil {
		return nil, err
	}
	for decoder := json.NewDecoder(bytes.NewReader(text)); decoder.More(); {
		var p listed
		if err := decoder.Decode(&p); err != nil {
			return nil, err
		}
		if !p.Standard {
			packages = append(packages, p)
		}
	}
	return packages, nil
}

// onlySDKUsesCgo reports whether the Antithesis SDK is the only reason to build with cgo. It uses C only to load a library
// that exists on Antithesis's own machines, and a program in pure Go repeats in more places.
func onlySDKUsesCgo(packages []listed) bool {
	usesCgo := slices.DeleteFunc(slices.Clone(packages), func(p listed) bool { return len(p.CgoFiles) == 0 })
	return len(usesCgo) > 0 && os.Getenv("CGO_ENABLED") == "" &&
		!slices.ContainsFunc(usesCgo, func(p listed) bool { return !strings.HasPrefix(p.ImportPath, "github.com/antithesishq/") })
}
