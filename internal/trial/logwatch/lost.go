package logwatch

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/worlds"
)

// lostSuffix is appended to a log file's name to name the file with the lines that it lost.
const lostSuffix = ".lost"

// SaveLost calls fault, which may damage log files in the node's data directory, and saves the
// lines that it removes in [Dir.Copies], where a search finds them. The function collect must copy
// the log files into the given directory; it is called before and after the fault.
//
// The result err is non-nil if the fault was not injected. Otherwise, incomplete is non-nil if
// lines may have been lost.
func (d Dir) SaveLost(node cluster.Node, collect func(dir string) error, fault func() error) (incomplete, err error) {
	scratch, err := os.MkdirTemp(filepath.Dir(string(d)), filepath.Base(string(d))+"-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(scratch)
	before, after := filepath.Join(scratch, "before"), filepath.Join(scratch, "after")
	incomplete = collect(before)
	if err := fault(); err != nil {
		return nil, err
	}
	return errors.Join(incomplete, collect(after), saveLostLines(before, after, d.Copies(node))), nil
}

// saveLostLines compares each file in the directory before with the one in after, and appends
// everything from the first line that differs to a file in the directory saved.
func saveLostLines(before, after, saved string) error {
	return fs.WalkDir(os.DirFS(before), ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		whole, err := os.Open(filepath.Join(before, name))
		if err != nil {
			return err
		}
		defer whole.Close()
		var left io.Reader = bytes.NewReader(nil)
		if file, err := os.Open(filepath.Join(after, name)); err == nil {
			defer file.Close()
			left = file
		}
		from, differs := firstDifferingLine(whole, left)
		if !differs {
			return nil
		}
		path := filepath.Join(saved, name+lostSuffix)
		if err := os.MkdirAll(filepath.Dir(path), 0o777); err != nil {
			return err
		}
		lost, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o666)
		if err != nil {
			return err
		}
		_, copying := io.Copy(lost, io.NewSectionReader(whole, from, worlds.CollectLimit))
		_, ending := lost.WriteString("\n") // the last line may be incomplete
		return errors.Join(copying, ending, lost.Close())
	})
}

// firstDifferingLine returns the offset of the first line of whole that left does not have in the
// same place.
func firstDifferingLine(whole, left io.Reader) (offset int64, found bool) {
	a, b := bufio.NewReader(whole), bufio.NewReader(left)
	for at := int64(1); ; at++ {
		want, err := a.ReadByte()
		if err != nil {
			return offset, err != io.EOF
		}
		if got, err := b.ReadByte(); err != nil || got != want {
			return offset, true
		}
		if want == '\n' {
			offset = at
		}
	}
}
