package scaffold

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/internal/build/rebuild"
)

// pinVersions adds a replace directive for each of production's dependencies that the test
// module would otherwise build from another version. A require directive is not enough: Go
// selects the highest version that any module requires.
//
// It returns the versions that Go had selected, by module path.
func (s *scaffold) pinVersions(ctx context.Context) (map[string]string, error) {
	pins := map[string]string{}
	if s.Production == nil {
		return pins, nil
	}
	// Tidying can load more of the module graph and so raise more versions. Every round after
	// the first pins another module or is the last.
	for round := 0; ; round++ {
		args := append([]string{"list", "-mod=mod", "-e", "-m", "-json"}, slices.Sorted(maps.Keys(s.Production.modules))...)
		selected, err := goJSON[module](ctx, s.tool(), args...)
		if err != nil {
			return nil, err
		}
		before := len(pins)
		for _, m := range selected {
			if _, pinned := pins[m.Path]; pinned || m.Path == rebuild.Module || m.Version == "" || m.source() == s.Production.modules[m.Path].source() {
				continue
			}
			pins[m.Path] = m.Version
			if err := s.pin(ctx, m.Path); err != nil {
				return nil, err
			}
		}
		if round > 0 && len(pins) == before {
			return pins, nil
		}
		if err := s.tidy(ctx); err != nil {
			return nil, err
		}
	}
}

func (s *scaffold) pin(ctx context.Context, path string) error {
	return s.edit(ctx, "-replace="+path+"="+s.relative(s.Production.modules[path].source()))
}

// unpinConflicts removes the pins with which Rashomon does not compile, and no others. It
// returns buildErr if the pins are not the cause.
func (s *scaffold) unpinConflicts(ctx context.Context, pins map[string]string, buildErr error) error {
	if s.Production == nil || ctx.Err() != nil {
		return buildErr
	}
	packages, err := goJSON[goPackage](ctx, s.tool(), "list", "-mod=readonly", "-e", "-deps", "-test", "-json=Module")
	if err != nil {
		return errors.Join(buildErr, err)
	}
	var suspects, drops []string
	for _, path := range slices.Sorted(maps.Keys(s.Production.modules)) {
		_, pinned := pins[path]
		_, replaced := s.Production.replace[path]
		used := slices.ContainsFunc(packages, func(p goPackage) bool { return p.Module != nil && p.Module.Path == path })
		if (pinned || replaced) && path != rebuild.Module && (used || strings.Contains(buildErr.Error(), path+"/")) {
			suspects, drops = append(suspects, path), append(drops, "-dropreplace="+path)
		}
	}
	if len(suspects) == 0 || s.edit(ctx, drops...) != nil || s.build(ctx) != nil {
		return buildErr
	}
	for i, path := range suspects {
		if err := s.pin(ctx, path); err != nil {
			return err
		}
		if s.build(ctx) != nil {
			s.Unpinned = append(s.Unpinned, path)
			delete(pins, path)
			if err := s.edit(ctx, drops[i]); err != nil {
				return err
			}
		}
	}
	return s.build(ctx)
}

func (s *scaffold) describePins(pins map[string]string) {
	var pinned, unpinned string
	for _, path := range slices.Sorted(maps.Keys(pins)) {
		pinned += fmt.Sprintf("\n    %s (instead of %s)", s.relative(s.Production.modules[path].source()), pins[path])
	}
	for _, path := range s.Unpinned {
		shipped := strings.TrimPrefix(s.relative(s.Production.modules[path].source()), path+"@")
		unpinned += fmt.Sprintf("\n    %s (production: %s)", path, shipped)
	}
	if pinned != "" {
		s.note("Pinned to the versions that production uses:%s", pinned)
	}
	if unpinned != "" {
		s.note("Warning: Rashomon does not compile with these production versions, so the test uses newer ones:%s\n"+
			"This affects only code that the test imports, such as your client library or a System.Main. "+
			"A server that runs as a Package, Command or Image keeps its own versions.", unpinned)
	}
}
