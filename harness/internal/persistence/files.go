package persistence

import (
	"bytes"
	"io"
	"io/fs"
	"os"
	"path"
	"regexp"
	"strings"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/paths"
)

const (
	// endBytes is how much is read at each end of a file. The latest updates are at the end of a file that
	// grows, and near the beginning of one that was allocated in advance.
	endBytes = 4 << 20
	// maxBytes limits what is read of all files together.
	maxBytes = 64 << 20
)

var (
	logName     = regexp.MustCompile(`(?i)\.(log|out|err)\b|(^|/)logs/`)
	journalName = regexp.MustCompile(`(?i)wal|journal|commit|append|data|store|raft|^\d+\.`)
	datedLine   = regexp.MustCompile(`^.{0,60}\d\d:\d\d:\d\d`)
)

// StoredIn reports whether the files in dir hold the sample. It ignores unreadable files, programs, the
// files that match one of logFiles, and others that look like diagnostic logs.
func (s *Sample) StoredIn(dir string, logFiles []string) bool {
	var data []byte
	_ = fs.WalkDir(os.DirFS(dir), ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.Type().IsRegular() || len(data) >= maxBytes || isDeclaredLog(name, logFiles) {
			return nil
		}
		if content := readEnds(path.Join(dir, name)); mayBeData(name, content) {
			data = append(data, content...)
		}
		return nil
	})
	return s.foundIn(data)
}

func isDeclaredLog(name string, patterns []string) bool {
	return strings.HasSuffix(name, cluster.EvidenceSuffix) || paths.MatchAny(patterns, name)
}

func mayBeData(name string, content []byte) bool {
	if bytes.HasPrefix(content, []byte("\x7fELF")) {
		return false
	}
	isBinary := bytes.IndexByte(content, 0) >= 0
	return isBinary || !datedLine.Match(content) && (!logName.MatchString(name) || journalName.MatchString(path.Base(name)))
}

// readEnds returns what it can read of the beginning and the end of a file.
func readEnds(name string) []byte {
	file, err := os.Open(name)
	if err != nil {
		return nil
	}
	defer file.Close()
	size, _ := file.Seek(0, io.SeekEnd)
	head := io.NewSectionReader(file, 0, endBytes)
	tail := io.NewSectionReader(file, max(size-endBytes, endBytes), endBytes)
	content, _ := io.ReadAll(io.MultiReader(head, tail))
	return content
}
