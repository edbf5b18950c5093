// Package eventfile reads the events of a run without its history.
package eventfile

import (
	"os"

	"github.com/rashomon-io/rashomon/harness/history"
)

// Read returns the events in a file such as nemesis.jsonl. Its errors name the file.
func Read(path string) ([]history.Event, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	events, err := history.ReadEvents(file)
	if err != nil {
		return nil, history.InFile(path, err)
	}
	return events, nil
}
