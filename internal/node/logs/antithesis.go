package logs

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// AntithesisVariable names the file to which an Antithesis SDK writes its assertions.
const AntithesisVariable = "ANTITHESIS_SDK_LOCAL_OUTPUT"

const antithesisPrefix = "antithesis-"

// An AntithesisFile is the path of the SDK's output. Each start of a node has its own.
type AntithesisFile string

// NewAntithesisFile returns the file for a start of the node whose logs are in dir. It does not create it.
func NewAntithesisFile(dir string, start int) AntithesisFile {
	if absolute, err := filepath.Abs(dir); err == nil { // the node has another working directory
		dir = absolute
	}
	return AntithesisFile(filepath.Join(dir, fmt.Sprintf("%s%04d.jsonl", antithesisPrefix, start)))
}

// Variable returns the entry of a node's environment that selects the file.
func (f AntithesisFile) Variable() string { return AntithesisVariable + "=" + string(f) }

// Write appends to the file. The SDKs write only the first few results of each assertion, so it is not kept open.
func (f AntithesisFile) Write(text []byte) (int, error) {
	file, err := os.OpenFile(string(f), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o666)
	if err != nil {
		return 0, err
	}
	n, err := file.Write(text)
	return n, errors.Join(err, file.Close())
}

// AntithesisFiles returns the paths of the files that exist in a node's directory of logs, in the order of its starts.
func AntithesisFiles(dir string) (paths []string) {
	entries, _ := os.ReadDir(dir) // a node that never started has none
	return xslices.FilterMap(entries, func(entry os.DirEntry) (string, bool) {
		return filepath.Join(dir, entry.Name()), strings.HasPrefix(entry.Name(), antithesisPrefix)
	})
}
