package docker

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"

	"github.com/moby/moby/client"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/agents"
	"github.com/rashomon-io/rashomon/internal/base/textfile"
	"github.com/rashomon-io/rashomon/internal/build/gobuild"
	"github.com/rashomon-io/rashomon/internal/worlds"
)

// probeFile returns the file through which a command or test binary and its workers share why the engine lacks
// faults. Finding that out takes a cluster. The next invocation probes again, so it notices a repaired engine.
func probeFile() (string, error) {
	dir, err := gobuild.SharedDir()
	engine := sha256.Sum256([]byte(os.Getenv(client.EnvOverrideHost) + " " + os.Getenv(contextVariable)))
	return filepath.Join(dir, fmt.Sprintf("docker-%.8x.json", engine)), err
}

// shareProbe saves the answer of an agent that was prepared for all faults.
func shareProbe(lacks map[cluster.Fault]string) {
	content, _ := json.Marshal(lacks) // It has only strings.
	if path, err := probeFile(); err == nil {
		_ = textfile.Replace(path, content, 0o600) // Without it, the next world probes again.
	}
}

// recallProbe learns the answer that shareProbe has saved, if there is one.
func (w *world) recallProbe() {
	path, err := probeFile()
	if err != nil {
		return
	}
	var lacks map[cluster.Fault]string
	if textfile.ReadJSON(path, &lacks) == nil {
		w.lacks.Learn(agents.Lacks(worlds.Faults, func(fault cluster.Fault) string { return lacks[fault] }))
	}
}
