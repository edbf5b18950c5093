package runenv

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/internal/base/secrets"
)

// SeedSetting is the GODEBUG setting that makes the patched Go runtime deterministic.
const SeedSetting = "bubbleseed="

// Deterministic are the variables with which a process that has the patched runtime repeats.
var Deterministic = []string{"GOMAXPROCS=1", "GOGC=off", "GOMEMLIMIT=2GiB", "GODEBUG=" + SeedSetting + "1"}

// IsDeterministic reports whether this process was started with Deterministic.
func IsDeterministic() bool { return strings.Contains(os.Getenv("GODEBUG"), SeedSetting) }

// ForChildren returns os.Environ without Deterministic. A copy of this binary that runs as a real node
// would otherwise choose the same random numbers as its peers, and the compiler would have one thread
// and no garbage collector.
func ForChildren() []string {
	if !IsDeterministic() {
		return os.Environ()
	}
	return slices.DeleteFunc(os.Environ(), func(variable string) bool {
		return slices.Contains(Deterministic, variable) || strings.HasPrefix(variable, "GODEBUG=")
	})
}

// ForNodes returns ForChildren without the variables whose names look secret, such as a CI job's token. Nodes and drivers
// print what they like, and their logs are often uploaded.
func ForNodes() []string { return WithoutSecrets(ForChildren()) }

// WithoutSecrets deletes the variables whose names look secret.
func WithoutSecrets(variables []string) []string {
	return slices.DeleteFunc(variables, func(variable string) bool {
		name, _, _ := strings.Cut(variable, "=")
		return secrets.IsName(name)
	})
}

// Executable returns the absolute path of a Program.Path.
func Executable(path string) (string, error) {
	if path == "" {
		return os.Executable()
	}
	found, err := exec.LookPath(path)
	if err != nil {
		return "", fmt.Errorf("%w; build or install it, or give its path", err)
	}
	return filepath.Abs(found)
}
