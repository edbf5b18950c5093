package fromfile

import (
	"fmt"
	"path/filepath"
	"strings"
	"sync/atomic"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/secrets"
	"github.com/rashomon-io/rashomon/internal/node/runenv"
)

// A session is what the clients and steps of one cluster share.
type session struct {
	settings map[string]string
	jobs     bool // see runenv.Env
	logs     clientLogs
	secrets  *secrets.Set    // nil outside a run
	programs *programs       // of the workload's clients
	leaders  *leaderPrograms // of the leader queries
	checked  atomic.Bool     // the client program has passed its readiness check once

	readiness readyPacer
	missing   missingKeys
}

// sessionOf returns the cluster's session. Outside a run, each call returns a new one without logs.
func (s *system) sessionOf(c cluster.Cluster) *session {
	env := runenv.Of(c)
	if env == nil {
		return s.newSession(c, s.placeOf("n1").Settings, clientLogs{})
	}
	return runenv.Keep(env, s, func() *session {
		created := s.newSession(c, env.Settings, newClientLogs(env.Logs))
		created.secrets = env.Secrets
		created.jobs = env.Jobs
		s.learnSecrets(env.Secrets, created.settings)
		env.Secrets.Learn(strings.Join(created.programs.command, " "))
		return created
	})
}

func (s *system) newSession(c cluster.Cluster, settings map[string]string, logs clientLogs) *session {
	at, _ := s.withSettings(cluster.Place{Settings: settings}) // The harness has validated them.
	command, err := s.clientCommand(s.chosen, at.Settings)
	if err != nil {
		err = inFile(s.path, err)
	}
	simulation, _ := cluster.As[launcher](c)
	pool := func() *programs {
		return &programs{command: command, source: s.clientPackage, simulation: simulation, invalid: err, dir: filepath.Dir(s.path), workloads: s.Workloads, fields: s.RequestFields, optional: s.Implements, logs: logs}
	}
	return &session{settings: at.Settings, logs: logs, programs: pool(), leaders: &leaderPrograms{pool: pool()}}
}

// Close ends the programs of the leader queries and completes the logs.
func (s *session) Close() error {
	s.programs.retire()
	s.leaders.close()
	if err := s.logs.close(); err != nil {
		return fmt.Errorf("save the clients' logs: %w", err)
	}
	return nil
}
