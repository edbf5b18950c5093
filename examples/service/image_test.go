package service_test

import (
	"testing"

	"github.com/rashomon-io/rashomon/harness/cluster/docker"
	"github.com/rashomon-io/rashomon/targets/images"
)

// postgresImage returns "postgres:15" or, where no registry can be reached, the name of a local equivalent.
// Your own test can use the published name as it is.
func postgresImage(t *testing.T) string {
	engine, err := docker.Client(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = engine.Close() }()
	name, err := images.Ensure(t.Context(), engine, "postgres:15", t.Output())
	if err != nil {
		t.Fatal(err)
	}
	return name
}
