package description

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/analysis/topology"
	"github.com/rashomon-io/rashomon/internal/base/runpolicy"
)

// ErrNoProgram is the error of nodes for which neither their role nor the system names a program. Each front end has its own
// advice for it.
var ErrNoProgram = errors.New("the nodes have no program")

// A Problem is a mistake in a description. The front end says where the user finds it.
type Problem struct {
	// Role is empty if the mistake is in the system's own settings, or in a role without a name.
	Role string
	// InRole means that Setting is the role's, not the system's.
	InRole bool
	// Setting is the user's name for the wrong setting. It is empty if no single one is wrong.
	Setting string
	Err     error
}

// Validate returns the first problem of the roles, or nil.
func (s System) Validate() *Problem {
	if problem := s.validatePolicy(Role{}); problem != nil {
		return problem
	}
	for _, r := range s.Roles {
		if problem := cmp.Or(s.validateProgram(r), s.validateNodes(r), s.validatePort(r), s.validatePolicy(r)); problem != nil {
			return problem
		}
	}
	return s.validateSharedProgram()
}

func (s System) validateProgram(r Role) *Problem {
	if own := r.Settings.FirstOwn(); s.Compose && own != "" {
		return r.problem(own, errors.New("the Compose file says how nodes run; move the role's settings there"))
	}
	if !s.Compose && !r.Settings.anyProgram() {
		return &Problem{Role: r.Name, Err: ErrNoProgram}
	}
	return nil
}

// validateSharedProgram refuses settings of the system that no role inherits.
func (s System) validateSharedProgram() *Problem {
	if slices.ContainsFunc(s.Roles, func(r Role) bool { return !r.Settings.ownProgram() }) {
		return nil
	}
	if unused := s.Roles[0].Settings.firstOfSharedProgram(); unused != "" {
		err := errors.New("every role has its own program, so this would apply to no node; move it into a role")
		return &Problem{Setting: unused, Err: err}
	}
	return nil
}

func (s System) validateNodes(r Role) *Problem {
	if r.Nodes < 0 || r.Nodes > cluster.MaxNodes {
		return r.problem(s.Dialect.Names.Nodes, fmt.Errorf("%d is out of range (want 1 to %d)", r.Nodes, cluster.MaxNodes))
	}
	if err := topology.ValidateServing(r.Serves, r.Dependency); err != nil {
		return &Problem{Role: r.Name, Err: fmt.Errorf("%w; remove one of the two settings", err)}
	}
	return nil
}

func (s System) validatePort(r Role) *Problem {
	port := cmp.Or(r.Port, s.Port)
	if port == nil {
		return nil
	}
	return problemIn(r, s.hasOwnPort(r), s.Dialect.Names.Port, topology.ValidatePort(*port, len(s.Target.Ports)))
}

// hasOwnPort reports whether a role has another main port than the system.
func (s System) hasOwnPort(r Role) bool {
	return r.Port != nil && (s.Port == nil || *r.Port != *s.Port)
}

func (s System) validatePolicy(r Role) *Problem {
	policy := r.Policy.or(s.Policy)
	names := s.Dialect.Names
	return cmp.Or(
		problemIn(r, r.Policy.Restart != "", names.Restart, runpolicy.Validate(policy.Restart, "", 0)),
		problemIn(r, r.Policy.StopSignal != "", names.StopSignal, runpolicy.Validate("", policy.StopSignal, 0)),
		problemIn(r, r.Policy.StopGracePeriod != 0, names.StopGracePeriod, runpolicy.Validate("", "", policy.StopGracePeriod)),
	)
}

// problem returns a mistake in one of the role's own settings.
func (r Role) problem(setting string, err error) *Problem {
	return &Problem{Role: r.Name, InRole: true, Setting: setting, Err: err}
}

// problemIn returns nil if err is nil. Unless the setting is the role's own, the problem is the system's.
func problemIn(r Role, own bool, setting string, err error) *Problem {
	switch {
	case err == nil:
		return nil
	case own:
		return r.problem(setting, err)
	}
	return &Problem{Setting: setting, Err: err}
}
