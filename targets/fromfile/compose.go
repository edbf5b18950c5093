//go:build !rashomon_slim || rashomon_compose

package fromfile

import (
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/internal/describe/compose"
)

// Propose returns the text of a target file that belongs in the same directory as a Compose file.
// It guesses the nodes, their client ports and data directories, and the client; the parts that the user
// must write are marked REPLACE. The notes say what a trial would ignore or reject. It needs no
// container engine.
func Propose(path string) (target []byte, notes []string, err error) {
	proposal, err := compose.Propose(path)
	return proposal.Text, proposal.Notes, err
}

type composeProject = compose.Project

// readCompose sets f.project. It removes the port numbers from f.Ports.
func (f *file) readCompose() (err error) {
	if len(f.Program)+len(f.Environment)+len(f.Files) > 0 || !f.Image.isEmpty() {
		return errors.New("compose: cannot be combined with program, image, environment or files; move those settings to the Compose file")
	}
	if len(f.Nodes) == 0 {
		return errors.New(`compose: missing key "nodes"; list the services to use as nodes, such as "nodes: [db1, db2, db3]"`)
	}
	config := compose.Config{
		Dir: filepath.Dir(f.path), File: f.Compose, Nodes: f.Nodes, Ports: slices.Clone(f.Ports), Serves: f.servesAt, ClientsFollow: f.runsClientCode(),
		Choices: compose.Choices{Options: f.chosen, Settings: f.example().Settings}, Expand: expandChoices, CheckText: f.refuseDotless,
	}
	for i, entry := range f.Ports {
		f.Ports[i], _, _ = strings.Cut(entry, ":")
	}
	config.Data, _ = f.dataDirs(f.inherited[0], f.example(), f.defaults()) // validate reports the error.
	if f.project, err = compose.Read(config); err != nil {
		return fmt.Errorf("compose: %w", err)
	}
	return nil
}

func expandChoices(source string, choices compose.Choices) (string, error) {
	return expandString(source, choices, ".Options and, in a node, .Settings")
}

// servesAt reports whether clients connect to the node at that index of f.Nodes.
func (f *file) servesAt(index int) bool {
	if f.Drivers != nil && f.Drivers.Antithesis && !f.hasClient() {
		return false // Its commands know their own addresses.
	}
	return f.described.ServesAt(index, len(f.Nodes))
}

// runsClientCode reports whether clients are programs, which connect wherever a node sends them.
func (f *file) runsClientCode() bool {
	return f.Client.program != nil || f.Drivers != nil && !f.Drivers.Antithesis && f.Drivers.container() == "" ||
		slices.ContainsFunc(slices.Collect(maps.Values(f.Client.steps)), func(s *step) bool { return s != nil && s.isCommand() })
}
