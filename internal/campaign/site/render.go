package site

import (
	"bytes"
	"fmt"
	"io/fs"
	"net/http"
	"path"
	"path/filepath"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/reports"
)

// maxRenderedHistory bounds the memory for the operations of a run whose page is made on request, in bytes.
const maxRenderedHistory = 1 << 30

// render sends the page of a run that has a result but no report.
func (s *Site) render(w http.ResponseWriter, r *http.Request, dir string) {
	_, result, err := s.read(dir)
	if err != nil {
		http.NotFound(w, r)
		return
	}
	var content bytes.Buffer
	if err := s.renderPage(&content, dir, reports.Entry{Result: result}); err != nil {
		http.Error(w, "cannot show run "+reports.Clean(dir+": "+err.Error(), 500), http.StatusNotFound)
		return
	}
	w.Header().Set("Content-Security-Policy", reports.Policy+reportPolicy)
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	_, _ = content.WriteTo(w) // The browser has gone.
}

func (s *Site) renderPage(content *bytes.Buffer, dir string, entry reports.Entry) (err error) {
	if err := s.refuseLinks(dir); err != nil {
		return err
	}
	options := history.ReadOptions{Pack: true, LeaveSteps: true, MemoryBytes: maxRenderedHistory}
	if entry.Run, err = options.ReadRun(filepath.Join(s.root.Name(), dir)); err != nil {
		return err
	}
	return reports.Page(content, entry)
}

// refuseLinks returns an error if a run has a link or a special file that a page might read. Pages do not read through the root.
func (s *Site) refuseLinks(dir string) error {
	return fs.WalkDir(s.root.FS(), dir, func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.IsDir() && name == path.Join(dir, history.DataDir):
			return fs.SkipDir
		case !entry.IsDir() && !entry.Type().IsRegular():
			return fmt.Errorf("%s is not a regular file", name)
		}
		return nil
	})
}
