package sim

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/textfile"
	"github.com/rashomon-io/rashomon/internal/node/aging"
	"github.com/rashomon-io/rashomon/internal/node/calendar"
)

// savedFile is in a directory of saved disks, beside a directory for each node.
const savedFile = "saved.json"

type savedDisks struct {
	Time      int64 // virtual
	Nodes     []cluster.Node
	Postponed time.Duration `json:",omitempty"` // see simulation.postponed
}

func (s *simulation) canAge() error {
	if slices.ContainsFunc(s.spec.Nodes, func(name cluster.Node) bool { return s.nodes[name].kind.IsFunction() }) {
		return aging.ErrUnsupported
	}
	return nil
}

// SaveDisks implements aging.Cluster.
func (s *simulation) SaveDisks(dir string) error {
	if err := s.canAge(); err != nil {
		return err
	}
	for _, name := range s.spec.Nodes {
		if err := s.nodes[name].machine.disk.Export(filepath.Join(dir, name)); err != nil {
			return err
		}
	}
	used := slices.DeleteFunc(s.Nodes(), func(name cluster.Node) bool { return !s.nodes[name].contents.Initialized })
	text, err := json.Marshal(savedDisks{now(), used, s.postponed})
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(dir, savedFile), text, 0o600)
}

// LoadDisks implements aging.Cluster.
func (s *simulation) LoadDisks(dir string) error {
	if err := s.canAge(); err != nil {
		return err
	}
	var saved savedDisks
	if err := textfile.ReadJSON(filepath.Join(dir, savedFile), &saved); err != nil {
		return err
	}
	if saved.Postponed > s.postponed {
		s.calendar.Move(calendar.Default.Add(saved.Postponed), "the aged disks")
		return errors.New("the disks were saved at a later simulated date")
	}
	time.Sleep(time.Duration(saved.Time - now()))
	for _, name := range saved.Nodes {
		if err := s.act("load the disk of", name, func(n *node) error { return n.machine.disk.Import(filepath.Join(dir, name)) }); err != nil {
			return err
		}
		s.nodes[name].contents.Initialized = true
	}
	return nil
}

// CodeReached implements aging.Cluster.
func (s *simulation) CodeReached() int {
	if s.canAge() != nil {
		return 0
	}
	for _, name := range s.spec.Nodes {
		if l := s.nodes[name].life; l != nil {
			l.recordCoverage()
		}
	}
	return s.system.coverage.Counted()
}
