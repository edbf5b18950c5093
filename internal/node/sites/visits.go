package sites

import (
	"cmp"
	"encoding/json"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"

	"github.com/rashomon-io/rashomon/internal/base/fileversion"
)

// File is the name of the file in a trial's directory of logs that lists the visited sites.
const File = "sites.json"

// Visits counts how often the nodes of a trial were at a site during the faults.
type Visits struct {
	Site
	Starting uint64 `json:"starting,omitempty"` // in the first second of a process
	Running  uint64 `json:"running,omitempty"`  // later
	// Own means that the site is in a package whose coverage is measured, and so not in a library.
	Own bool `json:"own,omitempty"`
}

type visitsFile struct {
	Version int      `json:"version"`
	Sites   []Visits `json:"sites"`
}

// Counts adds up visits.
type Counts map[Site]Visits

// Add adds the visits of one process.
func (c Counts) Add(v Visits) {
	if v.Starting+v.Running > 0 {
		c[v.Site] = Visits{Site: v.Site, Starting: c[v.Site].Starting + v.Starting, Running: c[v.Site].Running + v.Running}
	}
}

// Write stores the counts in a directory of logs, unless there are none. Own has the paths of the measured packages.
func (c Counts) Write(logs string, own []string) error {
	if len(c) == 0 {
		return nil
	}
	for site, v := range c {
		v.Own = slices.Contains(own, path.Dir(site.File))
		c[site] = v
	}
	text, err := json.Marshal(visitsFile{fileversion.Sites, slices.SortedFunc(maps.Values(c), func(a, b Visits) int {
		return cmp.Or(cmp.Compare(a.File, b.File), cmp.Compare(a.Line, b.Line), cmp.Compare(a.Kind, b.Kind))
	})})
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(logs, File), append(text, '\n'), 0o666)
}

// ReadVisits returns the counts in a directory of logs.
func ReadVisits(logs string) ([]Visits, error) {
	var file visitsFile
	err := fileversion.Read(filepath.Join(logs, File), fileversion.Sites, &file)
	return file.Sites, err
}
