package capability

import (
	"context"
	"fmt"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/policy"
)

// A Workload is a harness.Workload.
type Workload interface {
	Name() string
	Check(context.Context, *history.Run, checker.Options) checker.Result
}

// Kinds returns those of a harness.OwnKinds, or nil.
func Kinds(workload Workload) history.Kinds {
	if own, ok := workload.(interface{ Kinds() history.Kinds }); ok {
		return own.Kinds()
	}
	return nil
}

// Anomalies returns those of a harness.OwnAnomalies, or nil.
func Anomalies(workload Workload) []anomaly.Name {
	if own, ok := workload.(interface{ Anomalies() []anomaly.Name }); ok {
		return own.Anomalies()
	}
	return nil
}

// ClaimFor returns the part of a claim that applies to a workload, in its usual spelling.
func ClaimFor(claim history.Claim, workload Workload) history.Claim {
	return policy.Respell(claim.For(workload.Name()), Anomalies(workload))
}

// CanFailFast returns an error unless the workload is a harness.Streamer, whose violations are found during a trial.
func CanFailFast(workload Workload) error {
	if _, streams := workload.(interface{ Stream() *checker.Stream }); !streams {
		return fmt.Errorf("fail-fast is not available for the %s workload, which can only be checked after the run", workload.Name())
	}
	return nil
}
