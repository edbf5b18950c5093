package jepsen_test

import (
	"context"
	"errors"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/formats/jepsen"
)

func init() {
	jepsen.CheckRegisters = func(ctx context.Context, h history.History) (valid bool, unknown error) {
		result := checker.Check(ctx, &history.Run{History: h}, checker.Register, checker.Options{})
		if result.Verdict == checker.Unknown {
			return false, errors.New(result.Reason)
		}
		return result.Verdict == checker.Valid, nil
	}
}
