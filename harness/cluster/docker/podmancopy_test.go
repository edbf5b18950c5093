package docker

import (
	"archive/tar"
	"reflect"
	"testing"
)

func TestSplitArchive(t *testing.T) {
	content, err := archive(map[string][]byte{"/data/": nil, "/data/a": {1}, "/data/db/b": {2}, "/database": {3}}, 0o644)
	must(t, err)
	parts := archiveParts{}
	defer parts.close()
	must(t, parts.split(content, "/", []string{"/data", "/data/db", "/unused"}))
	got := map[string][]string{}
	for dir, part := range parts {
		packed, err := part.finish()
		must(t, err)
		reader := tar.NewReader(packed)
		for header, err := reader.Next(); err == nil; header, err = reader.Next() {
			got[dir] = append(got[dir], header.Name)
		}
	}
	want := map[string][]string{"/": {"data", "database"}, "/data": {"a"}, "/data/db": {"b"}}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
