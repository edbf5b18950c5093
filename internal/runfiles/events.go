package runfiles

import (
	"os"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/textfile"
)

// EventsIn returns the events in a file such as nemesis.jsonl. Its errors name the file.
func EventsIn(path string) ([]history.Event, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	events, err := history.ReadEvents(file)
	if err != nil {
		return nil, textfile.InFile(path, err)
	}
	return events, nil
}
