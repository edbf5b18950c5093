// Package runpolicy parses the settings of a cluster.Program that say how it is restarted and stopped.
package runpolicy

import (
	"cmp"
	"fmt"
	"math"
	"strconv"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/internal/base/keyword"
)

// MaxGracePeriod limits the time that a node may take to stop.
const MaxGracePeriod = 10 * time.Minute

// A Restart is a restart policy. The zero value restarts nothing.
type Restart struct {
	Limit     int  // of the restarts after one start by the trial
	OnSuccess bool // whether exit status 0 is followed by one too
}

// ParseRestart parses a policy as Docker writes it, in any letter case.
func ParseRestart(text string) (Restart, error) {
	name, count, limited := strings.Cut(text, ":")
	name = keyword.Usual(name, "no", "always", "unless-stopped", "on-failure")
	if limit, err := strconv.Atoi(strings.TrimSpace(count)); name == "on-failure" && err == nil && limit > 0 {
		return Restart{Limit: limit}, nil
	}
	if limited {
		name = text
	}
	switch name {
	case "", "no":
		return Restart{}, nil
	case "always", "unless-stopped":
		return Restart{math.MaxInt, true}, nil
	case "on-failure":
		return Restart{Limit: math.MaxInt}, nil
	}
	return Restart{}, fmt.Errorf("invalid restart policy %q (want no, on-failure, on-failure:N or always)", text)
}

// Signal returns the signal with a name or number, SIGTERM for "", and 0 if there is none.
func Signal(text string) syscall.Signal {
	const firstRealTime = 34 // on Linux, where containers run
	name := strings.TrimPrefix(strings.ToUpper(cmp.Or(text, "TERM")), "SIG")
	digits, realTime := strings.CutPrefix(name, "RTMIN+")
	switch number, err := strconv.ParseUint(digits, 10, 6); {
	case err != nil:
		return unix.SignalNum("SIG" + name)
	case realTime:
		return syscall.Signal(firstRealTime + number)
	default:
		return syscall.Signal(number)
	}
}

// Validate returns an error if one of the settings is invalid.
func Validate(restart, stopSignal string, gracePeriod time.Duration) error {
	const lastSignal = 64
	if signal := Signal(stopSignal); signal == 0 || signal > lastSignal || signal == syscall.SIGSTOP {
		return fmt.Errorf("invalid stop signal %q (want a name such as SIGINT)", stopSignal)
	}
	if gracePeriod < 0 || gracePeriod > MaxGracePeriod {
		return fmt.Errorf("invalid stop grace period %v (want at most %v)", gracePeriod, MaxGracePeriod)
	}
	_, err := ParseRestart(restart)
	return err
}

// Backoff returns the pause before the nth restart in a row. It doubles from 0.1 to 3.2 seconds.
func Backoff(n int) time.Duration { return 100 * time.Millisecond << min(n-1, 5) }

// Stable is how long a restarted node must at least run before its exits no longer count as a row, as in Docker.
const Stable = 10 * time.Second

// StableAfter returns how long a restarted node must run if its last run had the given length. A node that exits some time
// after each start must outlast that time, by a margin for its variation. The limit is two minutes.
func StableAfter(last time.Duration) time.Duration {
	return min(max(last+last/4, Stable), 2*time.Minute)
}

// MaxStartRestarts limits how often a node may be restarted before its cluster is first ready.
const MaxStartRestarts = 100
