package harness

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/rashomon-io/rashomon/internal/world/calendar"
)

var errDateMoved = errors.New("the simulated date has changed")

// onDatedCluster is like onCluster, but begins again if a simulation changes its date while the cluster starts.
func (r *run) onDatedCluster(ctx context.Context, do func(context.Context) error) (left, err error) {
	dates := new(calendar.Calendar)
	ctx = calendar.Carry(ctx, dates)
	for {
		var movedFor string
		dates.OnMove(func(reason string) {
			movedFor = reason
			r.guard.Fail(errDateMoved)
		})
		left, err = r.onCluster(ctx, func(ctx context.Context) error {
			if movedFor != "" {
				return errDateMoved
			}
			dates.OnMove(nil)
			return do(ctx)
		})
		if movedFor == "" || left != nil {
			return left, err
		}
		r.tell("setting the simulated date to %s UTC for %s", dates.Date().Format(time.DateTime), movedFor)
		logs := string(logsIn(r.files))
		if err := errors.Join(os.RemoveAll(logs), os.MkdirAll(logs, 0o755)); err != nil {
			return nil, fmt.Errorf("remove the logs of the first start: %w", err)
		}
	}
}
