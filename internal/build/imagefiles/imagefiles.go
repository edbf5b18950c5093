// Package imagefiles obtains the files of container images, and keeps them in the user's cache directory.
//
// Each invocation of rashomon or go test resolves a reference once, and its workers use the same image.
// A helper process talks to the engine and unpacks the image, because that starts goroutines and fills
// caches and pools, which would change a simulation in the calling process.
package imagefiles

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/build/gobuild"
	"github.com/rashomon-io/rashomon/internal/build/rebuild"
)

// An Image is the configuration and the flattened files of a container image.
type Image struct {
	ID                   string
	Entrypoint, Cmd, Env []string
	User, WorkDir        string
	Volumes              []string      // sorted
	Ports                []int         // the exposed TCP ports, sorted
	StopSignal           string        // a name or a number; empty means SIGTERM
	Health               cluster.Check // the HEALTHCHECK, without a Patience; zero if there is none
	Files                []File        // sorted by path, with every parent except the root
}

// CommandLine returns what the image runs, given an entrypoint or nil, and a command or none.
func (i *Image) CommandLine(entrypoint, command []string) []string {
	if entrypoint == nil {
		entrypoint = i.Entrypoint
		if len(command) == 0 {
			command = i.Cmd
		}
	}
	if slices.Equal(entrypoint, []string{""}) { // Docker's way to clear the image's entrypoint
		entrypoint = nil
	}
	return slices.Concat(entrypoint, command)
}

// A File is a directory, a regular file or a symbolic link.
type File struct {
	Path           string // absolute and clean
	Mode           uint32 // st_mode, with the type
	UID, GID       uint32
	Size, Modified int64  // bytes; Unix seconds
	Target         string // of a symbolic link
	// Contents is the absolute path of a regular file's read-only copy in the cache. Hard links share it.
	// It differs between machines and exports.
	Contents string
}

// Get returns the image that the docker world would choose, pull or build for a container. Without an
// engine, it returns the cached image that the reference last resolved to. The files stay in the cache until
// the process exits. Progress may be nil. Get must not be called in a synctest bubble.
func Get(ctx context.Context, container cluster.Container, builds map[string]cluster.Build, progress func(string)) (*Image, error) {
	if container.Image == "" {
		return nil, errors.New("the program names no image")
	}
	if progress == nil {
		progress = func(string) {}
	}
	cache, err := rebuild.Cache()
	if err != nil {
		return nil, err
	}
	r := request{Root: filepath.Join(cache, "images"), Image: container.Image, Equivalent: container.Equivalent}
	if build, ok := builds[r.Image]; ok {
		r.Builds = map[string]cluster.Build{r.Image: build}
	}
	if r.Invocation, err = gobuild.Invocation(); err != nil {
		return nil, err
	}
	// Encoding fills caches, so it must happen even if no helper is needed.
	encoded, err := json.Marshal(r)
	if err != nil {
		return nil, err
	}
	pin := r.pin(encoded)
	if image, err := openPin(pin); err == nil {
		return image, nil
	}
	if connect == nil && os.Getenv(HelperVariable) == "" {
		err = r.useLast(pin, errNotLinked, progress)
	} else {
		err = runHelper(ctx, encoded, progress)
	}
	if ctx.Err() != nil {
		return nil, fmt.Errorf("interrupted while getting image %s: %w", r.Image, context.Cause(ctx))
	}
	if err != nil {
		return nil, err
	}
	return openPin(pin)
}

// LookUpUser resolves USER[:GROUP] as docker run's --user does. Each part is a name or a number, and an
// empty user is root. A number that /etc/passwd does not list has group 0 and the home directory "/".
func (i *Image) LookUpUser(user string) (uid, gid uint32, home string, err error) {
	user, group, _ := strings.Cut(user, ":")
	uid, fields, err := i.lookUp("user", "/etc/passwd", cmp.Or(user, "0"))
	if err != nil {
		return 0, 0, "", err
	}
	fields = append(fields, make([]string, 6)...) // The line may be short or missing.
	gid, _ = parseID(fields[3])
	if group != "" {
		gid, _, err = i.lookUp("group", "/etc/group", group)
	}
	return uid, gid, cmp.Or(fields[5], "/"), err
}

// Groups returns the supplementary groups that Docker gives USER[:GROUP], sorted: the primary group, the added ones and,
// unless GROUP is given, those that list the user in /etc/group.
func (i *Image) Groups(user string, added []string) ([]uint32, error) {
	_, primary, _, err := i.LookUpUser(user)
	if err != nil {
		return nil, err
	}
	groups := []uint32{primary}
	if name, group, _ := strings.Cut(user, ":"); group == "" {
		listed, err := i.groupsListing(cmp.Or(name, "0"))
		if err != nil {
			return nil, err
		}
		added = slices.Concat(listed, added)
	}
	for _, name := range added {
		id, _, err := i.lookUp("group", "/etc/group", name)
		if err != nil {
			return nil, err
		}
		groups = append(groups, id)
	}
	slices.Sort(groups)
	return slices.Compact(groups), nil
}

// groupsListing returns the IDs of the groups that have a user among their members.
func (i *Image) groupsListing(user string) (ids []string, err error) {
	_, account, err := i.lookUp("user", "/etc/passwd", user)
	if account == nil {
		return nil, err
	}
	text, err := i.read("/etc/group")
	for line := range strings.Lines(string(text)) {
		fields := strings.Split(strings.TrimSpace(line), ":")
		if len(fields) > 3 && !strings.HasPrefix(fields[0], "#") && slices.Contains(strings.Split(fields[3], ","), account[0]) {
			ids = append(ids, fields[2])
		}
	}
	return ids, err
}

// lookUp returns the ID of a user or group, and the fields of its line if the file has one.
func (i *Image) lookUp(kind, file, name string) (uint32, []string, error) {
	text, err := i.read(file)
	if err != nil {
		return 0, nil, err
	}
	number, numeric := parseID(name)
	for line := range strings.Lines(string(text)) {
		fields := strings.Split(strings.TrimSpace(line), ":")
		if len(fields) < 3 || strings.HasPrefix(fields[0], "#") {
			continue
		}
		if id, ok := parseID(fields[2]); ok && (numeric && id == number || !numeric && fields[0] == name) {
			return id, fields, nil
		}
	}
	if !numeric {
		return 0, nil, fmt.Errorf("the image's %s has no %s %q", file, kind, name)
	}
	return number, nil, nil
}

func parseID(text string) (uint32, bool) {
	id, err := strconv.ParseUint(text, 10, 32)
	return uint32(id), err == nil
}

// read returns a file's contents, or nil if it is missing. It follows symbolic links within the image.
func (i *Image) read(name string) ([]byte, error) {
	const maxLinks = 40
	for range maxLinks {
		at := slices.IndexFunc(i.Files, func(f File) bool {
			return f.Contents != "" && f.Path == name || f.Target != "" && within(name, f.Path)
		})
		if at < 0 {
			return nil, nil
		}
		switch f := i.Files[at]; {
		case f.Target == "":
			return os.ReadFile(f.Contents)
		case path.IsAbs(f.Target):
			name = path.Join(f.Target, name[len(f.Path):])
		default:
			name = path.Join(path.Dir(f.Path), f.Target, name[len(f.Path):])
		}
	}
	return nil, fmt.Errorf("the image's %s has too many levels of symbolic links", name)
}

// within reports whether name is dir or below it.
func within(name, dir string) bool { return strings.HasPrefix(name+"/", dir+"/") }
