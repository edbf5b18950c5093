// Package site shows the runs in a directory as local web pages: a list to search, how its runs
// turned out over time, the report of each, and two side by side.
//
// It reads, and writes nothing. Other pages in the same browser may be hostile, and so may be
// what a run holds. So a request must name this machine, as those do not that come by a foreign
// name which was made to mean it (DNS rebinding). Files are opened through an os.Root, out of
// which no path and no link leads. The site's own pages run no script; reports run theirs, in an
// origin that is nobody's.
package site

import (
	"context"
	_ "embed"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/http"
	"net/netip"
	"os"
	"path"
	"strings"
	"sync"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/fileversion"
	"github.com/rashomon-io/rashomon/reports"
)

const (
	ownPolicy    = "default-src 'none'; style-src 'self'; form-action 'self'; base-uri 'none'; frame-ancestors 'none'"
	stylePath    = "/style.css"
	patience     = 5 * time.Second // with a client's request, and with open ones in the end
	maxRequest   = 64 << 10
	reportPolicy = "; frame-ancestors 'none'; sandbox allow-scripts" // beside that of reports
)

//go:embed site.css
var ownStyle string

// A Site is the pages of one directory. Close it in the end.
type Site struct {
	root  *os.Root
	pages *http.ServeMux

	mu    sync.Mutex
	known map[string]known // by directory
}

// New returns the site of a directory of runs.
func New(dir string) (*Site, error) {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return nil, err
	}
	s := &Site{root: root, pages: http.NewServeMux(), known: map[string]known{}}
	s.pages.HandleFunc("GET /{$}", s.list)
	s.pages.HandleFunc("GET "+stylePath, style)
	s.pages.HandleFunc("GET /compare", s.compare)
	s.pages.HandleFunc("GET /{file...}", s.report)
	return s, nil
}

// Close lets go of the directory.
func (s *Site) Close() error { return s.root.Close() }

// Serve answers requests until ctx ends.
func (s *Site) Serve(ctx context.Context, listener net.Listener) error {
	server := http.Server{Handler: s, ReadHeaderTimeout: patience, IdleTimeout: time.Minute, MaxHeaderBytes: maxRequest}
	ended := make(chan error, 1)
	go func() { ended <- server.Serve(listener) }()
	select {
	case err := <-ended:
		return err
	case <-ctx.Done():
	}
	bounded, cancel := context.WithTimeout(context.WithoutCancel(ctx), patience)
	defer cancel()
	err := errors.Join(server.Shutdown(bounded), server.Close())
	<-ended
	return err
}

// ServeHTTP answers requests that name this machine.
func (s *Site) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	for name, value := range map[string]string{
		"Content-Security-Policy": ownPolicy, "X-Content-Type-Options": "nosniff", "Referrer-Policy": "no-referrer",
		"Cross-Origin-Resource-Policy": "same-origin", "Cross-Origin-Opener-Policy": "same-origin", "Cache-Control": "no-cache",
	} {
		w.Header().Set(name, value)
	}
	if !isLocal(r.Host) {
		http.Error(w, "this server only accepts requests addressed to localhost or a loopback address", http.StatusMisdirectedRequest)
		return
	}
	s.pages.ServeHTTP(w, r)
}

func isLocal(host string) bool {
	name, _, err := net.SplitHostPort(host)
	if err != nil {
		name = strings.Trim(host, "[]")
	}
	address, err := netip.ParseAddr(name)
	return strings.EqualFold(name, "localhost") || err == nil && address.IsLoopback()
}

func style(w http.ResponseWriter, _ *http.Request) {
	w.Header().Set("Content-Type", "text/css; charset=utf-8")
	fmt.Fprint(w, reports.Style(), ownStyle)
}

// earlierScripts are the hashes of the scripts in reports that earlier releases wrote. Without them, the
// browser would block the timeline of a stored report.
const earlierScripts = "'sha256-COwY3agtL46yPhsRZB2YSGeylZtmQaDx3DItL4Ndph8='" // 0.1.0

// sent are the files that a browser gets as they are, and with which policy. That of Porcupine's page
// has its own script in it, which differs from page to page.
var sent = map[string]string{
	history.ReportFile:    strings.Replace(reports.Policy, "script-src ", "script-src "+earlierScripts+" ", 1) + reportPolicy,
	history.PorcupineFile: "default-src 'none'; style-src 'unsafe-inline'; script-src 'unsafe-inline'; base-uri 'none'; form-action 'none'" + reportPolicy,
}

// report sends a report. Nothing else in the directory is sent.
func (s *Site) report(w http.ResponseWriter, r *http.Request) {
	name := r.PathValue("file")
	policy, known := sent[path.Base(name)]
	if !known {
		http.NotFound(w, r)
		return
	}
	file, written, err := s.open(name)
	if errors.Is(err, fs.ErrNotExist) && path.Base(name) == history.ReportFile {
		s.render(w, r, path.Dir(name))
		return
	}
	if err != nil {
		http.NotFound(w, r)
		return
	}
	defer file.Close()
	w.Header().Set("Content-Security-Policy", policy)
	http.ServeContent(w, r, name, written, file)
}

// compare sends the comparison of the runs that the request names.
func (s *Site) compare(w http.ResponseWriter, r *http.Request) {
	dirs := r.URL.Query()["run"]
	if len(dirs) != 2 {
		http.Error(w, "select exactly two runs to compare", http.StatusBadRequest)
		return
	}
	var tried []reports.Tried
	links := map[string]string{}
	for i, dir := range dirs {
		run, result, err := s.read(dir)
		if err == nil {
			err = s.decode(path.Join(dir, history.NemesisFile), func(in io.Reader) (err error) {
				run.Events, err = history.ReadEvents(in)
				return err
			})
		}
		if errors.Is(err, fileversion.ErrNewer) {
			http.Error(w, "cannot compare run "+reports.Clean(dir, 200)+": "+err.Error(), http.StatusNotFound)
			return
		}
		if err != nil {
			http.Error(w, "cannot compare run "+reports.Clean(dir, 200)+": its result is missing or unreadable", http.StatusNotFound)
			return
		}
		// If the history is missing or too large, the page says which figures it lacks.
		_ = s.decode(path.Join(dir, history.HistoryFile), func(in io.Reader) error {
			read, err := history.ReadOptions{MemoryBytes: maxComparedHistory}.ReadHistory(in)
			if err == nil {
				run.History = read
			}
			return err
		})
		if i > 0 && run.Manifest.System() == tried[0].Runs[0].Run.Manifest.System() { // tell them apart
			run.Manifest.Options = strings.TrimSpace(run.Manifest.Options + " (second run)")
		}
		links[run.Manifest.System()] = dir
		tried = append(tried, reports.Tried{Name: dir, Runs: []reports.Entry{{Run: run, Result: result}}})
	}
	comparison := reports.NewComparison("", tried)
	for _, system := range comparison.Systems {
		system.Runs[0].Dir = links[system.Name]
	}
	w.Header().Set("Content-Security-Policy", reports.Policy+reportPolicy)
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	if err := comparison.Page(w); err != nil {
		fmt.Fprintln(w, "The rest of the comparison could not be rendered.")
	}
}

// maxComparedHistory bounds the memory for the operations of one compared run, in bytes.
const maxComparedHistory = 128 << 20

// open opens a file below the directory, and tells when it was written. What is no regular file,
// such as a pipe, would keep the site waiting.
func (s *Site) open(name string) (file *os.File, written time.Time, err error) {
	info, err := s.root.Stat(name)
	if err == nil && !info.Mode().IsRegular() {
		err = fmt.Errorf("%s is not a regular file", name)
	}
	if err != nil {
		return nil, written, err
	}
	file, err = s.root.Open(name)
	return file, info.ModTime(), err
}
