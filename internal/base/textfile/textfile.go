// Package textfile converts text, as editors and shells save it, to UTF-8, reads JSON, and replaces files atomically.
package textfile

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"sync/atomic"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// UTF8 returns the text of r in UTF-8, without a byte order mark. UTF-16 is recognized by that mark.
func UTF8(r io.Reader) io.Reader { return transform.NewReader(r, unicode.BOMOverride(transform.Nop)) }

// replacements numbers the temporary files of this process. A random name would draw from a simulation's seed.
var replacements atomic.Uint32

// Replace writes a file so that readers see either its old or its whole new content, also after a crash.
func Replace(path string, content []byte, mode os.FileMode) error {
	name := fmt.Sprintf(".%s.%08x%08x", filepath.Base(path), os.Getpid(), replacements.Add(1))
	file, err := os.OpenFile(filepath.Join(filepath.Dir(path), name), os.O_WRONLY|os.O_CREATE|os.O_TRUNC, mode)
	if err != nil {
		return err
	}
	_, err = file.Write(content)
	err = errors.Join(err, file.Sync(), file.Close())
	if err == nil {
		err = os.Rename(file.Name(), path)
	}
	if err != nil {
		_ = os.Remove(file.Name()) // The first error says more.
	}
	return err
}

// ReadJSON decodes a file without checking its version, unlike fileversion.Read.
func ReadJSON(path string, into any) error {
	text, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	return json.Unmarshal(text, into)
}
