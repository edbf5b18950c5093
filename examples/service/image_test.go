package service_test

import (
	"testing"

	"github.com/rashomon-io/rashomon/harness/cluster/docker"
	"github.com/rashomon-io/rashomon/targets/images"
)

// ensurePostgres builds a local equivalent of the image where no registry can be reached, as "rashomon images" does.
// Your own test does not need it.
func ensurePostgres(t *testing.T) {
	engine, err := docker.Client(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = engine.Close() }()
	if _, err := images.Ensure(t.Context(), engine, "postgres:15", t.Output()); err != nil {
		t.Fatal(err)
	}
}
