package rabbitmq

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"regexp"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/process"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/targets/internal/nodetest"
)

// A node serves clients although another node created the virtual host while it was booting. To force that order, the
// nodes fetch their definitions from a server that waits for both, and then answers one after the other.
func TestVirtualHostCreatedDuringBoot(t *testing.T) {
	testtier.Nightly(t, "runs RabbitMQ")
	nodetest.Installed(t, []string{"/usr/lib/rabbitmq/bin/rabbitmq-server"})
	const nodes = 2
	var requests atomic.Int32
	bothAsked := make(chan struct{})
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if requests.Add(1) == nodes {
			close(bothAsked)
			time.Sleep(3 * time.Second)
		}
		select {
		case <-bothAsked:
			if _, err := fmt.Fprintf(w, definitions, ""); err != nil {
				t.Error(err)
			}
		case <-r.Context().Done():
		}
	}))
	t.Cleanup(server.Close)

	options := Options{quorum: true}
	target := Target(options)
	fromFile := regexp.MustCompile(`load_definitions = .*`)
	fromServer := []byte("definitions.import_backend = https\ndefinitions.https.url = " + server.URL)
	target.Program = func(place cluster.Place) cluster.Program {
		program := options.program(place)
		program.Files["rabbitmq.conf"] = fromFile.ReplaceAll(program.Files["rabbitmq.conf"], fromServer)
		return program
	}
	nodetest.StartIn(t, process.World(), target, nodes) // fails unless every node serves a client
	if got := requests.Load(); got != nodes {
		t.Errorf("the definitions were fetched %d times, want %d", got, nodes)
	}
}
