package harness

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/evidence"
	"github.com/rashomon-io/rashomon/harness/internal/exits"
	"github.com/rashomon-io/rashomon/harness/internal/starting"
	"github.com/rashomon-io/rashomon/internal/analysis/logtimes"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/internal/base/rundir"
	"github.com/rashomon-io/rashomon/internal/guarantee"
	"github.com/rashomon-io/rashomon/internal/node/calendar"
	"github.com/rashomon-io/rashomon/internal/node/inspect"
	"github.com/rashomon-io/rashomon/internal/node/runenv"
	"github.com/rashomon-io/rashomon/internal/trial/guard"
	"github.com/rashomon-io/rashomon/internal/trial/logwatch"
	"github.com/rashomon-io/rashomon/internal/worlds"
)

// A site is where the cluster of a plan runs: in the time and the file system of its world.
type site struct {
	trial    *trialPlan
	files    string                      // the run directory's name inside the world; see worlds.Virtual
	aside    func(func(context.Context)) // calls a function in real time
	guard    *guard.Guard                // its Fail ends the trial
	redactor *evidence.Redactor
	progress progressClock

	// started, if not nil, receives what real nodes run once they have been started, even if that has failed.
	started func([]history.Software) error
}

// A visitor uses a cluster that is ready.
type visitor func(context.Context, *deployment) error

func newSite(t *trialPlan) *site {
	s := &site{trial: t, files: t.Dir, guard: t.newGuard()}
	s.redactor = &evidence.Redactor{Secrets: t.secrets, LogFiles: t.Target.LogFiles}
	if t.isVirtual() { // A simulation inherits no secret, and must not depend on the environment.
		t.secrets.Expect(os.Environ())
	} else {
		t.secrets.LearnEnvironment(os.Environ())
	}
	for _, program := range t.Target.Services.Companions {
		s.redactor.AddProgram(program)
	}
	return s
}

// visit is onCluster in the world's own time. It then makes the run directory safe to upload.
func (s *site) visit(ctx context.Context, do visitor) (left, err error) {
	type outcome struct{ left, err error }
	ended := make(chan outcome, 1)
	standstill := s.inWorldTime(ctx, func(ctx context.Context) {
		left, err := s.onDatedCluster(ctx, do)
		ended <- outcome{left, err}
	})
	unredacted := s.redactor.Redact(s.trial.Dir)
	for _, ofNodes := range []string{history.LogsDir, history.DataDir} {
		unredacted = errors.Join(unredacted, rundir.EscapeNames(filepath.Join(s.trial.Dir, ofNodes)))
	}
	if unredacted != nil {
		unredacted = fmt.Errorf("make %s safe to upload: %w", s.trial.Dir, unredacted)
	}
	select {
	case o := <-ended:
		return errors.Join(o.left, standstill, unredacted), s.trial.secrets.MaskError(o.err)
	default:
		return nil, unfinished{errors.Join(standstill, unredacted)}
	}
}

// An unfinished error means that virtual time stopped while the visit was still running.
type unfinished struct{ error }

func (u unfinished) Unwrap() error { return u.error }

// inWorldTime calls do in virtual time if the world has that. After an error, do may not have returned.
func (s *site) inWorldTime(ctx context.Context, do func(context.Context)) error {
	t := s.trial
	virtual, isVirtual := t.World.(worlds.Virtual)
	if !isVirtual {
		s.aside = func(f func(context.Context)) { f(ctx) }
		do(ctx)
		return nil
	}
	defer s.progress.start()()
	warmCaches()
	return virtual.Live(inspect.Carry(ctx, t.args.Inspection), t.Seed, t.Dir, func(inner context.Context, dir string, aside func(func())) {
		s.files = dir
		s.aside = func(f func(context.Context)) { aside(func() { f(ctx) }) }
		do(inner)
	})
}

var errDateMoved = errors.New("the simulated date has changed")

// onDatedCluster is like onCluster, but begins again if a simulation changes its date while the cluster starts.
func (s *site) onDatedCluster(ctx context.Context, do visitor) (left, err error) {
	dates := new(calendar.Calendar)
	ctx = calendar.Carry(ctx, dates)
	for {
		var movedFor string
		dates.OnMove(func(reason string) {
			movedFor = reason
			s.guard.Fail(errDateMoved)
		})
		left, err = s.onCluster(ctx, func(ctx context.Context, d *deployment) error {
			if movedFor != "" {
				return errDateMoved
			}
			dates.OnMove(nil)
			return do(ctx, d)
		})
		if movedFor == "" || left != nil {
			return left, err
		}
		s.trial.tell("setting the simulated date to %s UTC for %s", dates.Date().Format(time.DateTime), movedFor)
		logs := string(logwatch.In(s.files))
		if err := errors.Join(os.RemoveAll(logs), os.MkdirAll(logs, 0o755)); err != nil {
			return nil, fmt.Errorf("remove the logs of the first start: %w", err)
		}
	}
}

// onCluster starts a cluster, calls do, and removes the cluster. left reports what could not be removed.
func (s *site) onCluster(ctx context.Context, do visitor) (left, err error) {
	t, logs := s.trial, logwatch.In(s.files)
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	s.guard.Fail = fail
	if !t.isVirtual() { // A virtual world trims the logs itself.
		defer logs.StartTrimming(func(message string) { t.tell("%s", message) })()
		defer concurrently.Start(context.Background(), func(ctx context.Context) { logtimes.Poll(ctx, string(logs)) })()
	}
	waiting := &starting.Wait{Logf: t.tell}
	env := &runenv.Env{
		Settings:  t.Settings,
		Secrets:   t.secrets,
		KeyPrefix: t.keyPrefix,
		Waiting:   waiting.Failed,
		Logs:      string(logs),
		Jobs:      t.policy.Needs(guarantee.LateEffects),
	}
	d := newDeployment(s)
	if err := d.build(ctx, env); err != nil {
		return nil, exits.WhyNot(ctx, err)
	}
	defer func() {
		d.watch.End()
		if err := env.Close(); err != nil {
			t.tell("%v", err)
		}
		left = d.members.Close()
	}()
	if err := d.start(ctx, waiting); err != nil {
		return nil, err
	}
	return nil, do(ctx, d)
}
