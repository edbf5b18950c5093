package rashomontest_test

import (
	"context"
	"net"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/rashomontest"
)

// A sharedMap is the client of a library whose replicas share memory, where no fault reaches them.
type sharedMap struct{ data *sync.Map }

func (sharedMap) Close() error { return nil }

func (m sharedMap) Write(_ context.Context, key string, value int64) error {
	m.data.Store(key, value)
	return nil
}

func (m sharedMap) Read(_ context.Context, key string) (int64, bool, error) {
	stored, found := m.data.Load(key)
	value, _ := stored.(int64)
	return value, found, nil
}

func TestAdviceForALibraryNamesWhatASystemHas(t *testing.T) {
	testtier.Full(t, "builds the test for the simulation")
	foreign := regexp.MustCompile(`\b(Place|Program|Env|Target)\.[A-Z]|127\.0\.0\.1|process world`)
	for name, test := range map[string]struct {
		listens      bool
		faults, want string
	}{
		"no socket":  {false, "partition", "Main must listen on Node.Listen"},
		"no traffic": {true, "partition", "Node.Peers, or set System.Faults"},
		"no files":   {true, "slowdisk", "under Node.Data"},
	} {
		t.Run(name, func(t *testing.T) {
			r, data := record(t), new(sync.Map)
			rashomontest.Run(r, rashomontest.System{
				Nodes: 3, NoFailover: true, Faults: test.faults, Duration: 3 * time.Second, Rate: 100,
				Dial: func(context.Context, string) (rashomontest.Client, error) { return sharedMap{data}, nil },
				Main: func(n rashomontest.Node) error {
					if test.listens {
						if _, err := net.Listen("tcp", n.Listen); err != nil {
							return err
						}
					}
					select {}
				},
			})
			text := strings.Join(strings.Fields(r.failures.String()), " ")
			if !strings.Contains(text, test.want) || foreign.MatchString(text) {
				t.Errorf("want %q, and no name that a System lacks, in: %s", test.want, text)
			}
		})
	}
}
