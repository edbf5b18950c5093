package fromfile

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestAMistakeInTheRolesHasItsLine(t *testing.T) {
	const start = "name: s\nprogram: [a]\nclient: {read: {http: GET /}, write: {http: PUT /}}\n"
	for rest, want := range map[string]string{
		"roles: [{count: -1}]":                                "s.yaml:4:1: roles: count: -1 is out of range",
		"restart: always\nroles: [{restart: often}]":          "s.yaml:5:1: roles: restart: invalid restart policy",
		"roles: [{name: a, restart: always}]\nrestart: often": "s.yaml:5:1: restart: invalid restart policy",
	} {
		path := filepath.Join(t.TempDir(), "s.yaml")
		if err := os.WriteFile(path, []byte(start+rest), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := Target(path); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %q", rest, err, want)
		}
	}
}
