package compose

import (
	"cmp"
	"fmt"
	"math"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/compose-spec/compose-go/v2/types"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/runpolicy"
)

// restartOf returns the cluster.Program.Restart of a service.
func restartOf(service types.ServiceConfig) string {
	policy, count, _ := strings.Cut(service.Restart, ":")
	limit, _ := strconv.ParseUint(count, 10, 31) // Like Compose, take anything else to mean no limit.
	if service.Deploy != nil && service.Deploy.RestartPolicy != nil {
		deploy := service.Deploy.RestartPolicy
		policy, limit = cmp.Or(deploy.Condition, "any"), min(valueOf(deploy.MaxAttempts), math.MaxInt32)
	}
	switch {
	case policy == "" || policy == "no" || policy == "none":
		return ""
	case limit > 0:
		return fmt.Sprint("on-failure:", limit)
	case policy == "on-failure":
		return policy
	}
	return "always"
}

// withPolicies adds how a node's service is restarted and stopped.
func (p *Project) withPolicies(program cluster.Program, service types.ServiceConfig) cluster.Program {
	program.Restart = restartOf(service)
	if err := runpolicy.Validate("", service.StopSignal, 0); err != nil {
		p.note("ignored in %s: stop_signal: %v", service.Name, err)
	} else if runpolicy.Signal(service.StopSignal) == syscall.SIGKILL {
		p.note("ignored in %s: stop_signal: SIGKILL is not a graceful stop; use the fault kill", service.Name)
	} else {
		program.StopSignal = service.StopSignal
	}
	if period := service.StopGracePeriod; period != nil {
		program.StopGracePeriod = min(max(time.Duration(*period), time.Millisecond), runpolicy.MaxGracePeriod)
		if time.Duration(*period) > runpolicy.MaxGracePeriod {
			p.note("the stop_grace_period of %s is limited to %v", service.Name, runpolicy.MaxGracePeriod)
		}
	}
	return program
}
