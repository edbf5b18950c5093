package sim

import (
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/files"
	"github.com/rashomon-io/rashomon/internal/node/calendar"
)

// admitCertificates passes the calendar what a traced program is given. Go packages need no other date, because their
// patched crypto/x509 accepts certificates from the future.
func (sys *system) admitCertificates(program cluster.Program) {
	sys.host.inputs.AddValue("the simulated date", sys.simulation.date().Format(time.DateTime))
	sys.admitContents("a command or its environment", []byte(strings.Join(slices.Concat(program.Args, program.Env), "\n")), time.Time{})
	for _, given := range []map[string][]byte{program.Files, program.Init.Files, program.Container.Files} {
		for _, name := range slices.Sorted(maps.Keys(given)) {
			sys.admitContents(name, given[name], time.Time{})
		}
	}
}

// admitOriginal passes the calendar a file of this machine or of an image, when a traced program first reads it.
func (sys *system) admitOriginal(file files.Original) {
	at, known := slices.BinarySearchFunc(sys.admitted, file.RealPath, func(f files.Original, path string) int { return strings.Compare(f.RealPath, path) })
	if known {
		return
	}
	sys.admitted = slices.Insert(sys.admitted, at, file)
	if file.Size > calendar.MaxFileSize {
		return
	}
	contents, _ := os.ReadFile(file.RealPath) // The program gets the error too.
	sys.admitContents(file.Path, contents, file.Modified)
}

func (sys *system) admitContents(name string, contents []byte, modified time.Time) {
	if len(contents) > calendar.MaxFileSize {
		return
	}
	if err := sys.simulation.calendar.Admit(name, contents, modified); err != nil {
		sys.noteUntested(err.Error())
	}
}
