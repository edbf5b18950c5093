package bucket

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/minio/minio-go/v7"

	"github.com/rashomon-io/rashomon/internal/campaign/bucket/gateway"
	"github.com/rashomon-io/rashomon/internal/testtier"
)

func open(t *testing.T, address, key string) *Bucket {
	t.Helper()
	t.Setenv("AWS_ACCESS_KEY_ID", gateway.User)
	t.Setenv("AWS_SECRET_ACCESS_KEY", key)
	keys, err := Credentials()
	if err != nil {
		t.Fatal(err)
	}
	b, err := Open(address, keys)
	if err != nil {
		t.Fatal(err)
	}
	if left := os.Getenv("AWS_SECRET_ACCESS_KEY"); left != "" {
		t.Error("nodes would inherit the credentials")
	}
	return b
}

// What was put comes back, the last of one name, and only to who knows the key.
func TestBucket(t *testing.T) {
	testtier.Full(t, "uploads archives of several parts")
	address := gateway.Serve(t)
	b := open(t, address+"/release-7", gateway.Key)
	from, to := t.TempDir(), t.TempDir()
	if found, err := b.Get(t.Context(), "0", to); found || err != nil {
		t.Fatalf("before anything was put: %v, %v", found, err)
	}
	write := func(name, text string) {
		path := filepath.Join(from, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o777); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o666); err != nil {
			t.Fatal(err)
		}
	}
	noise := make([]byte, partSize+1) // which cannot be packed into one part
	rand.NewChaCha8([32]byte{}).Read(noise)
	long := string(noise)
	write("release-7/1-raft/logs/n1/stderr.log", long)
	for _, text := range []string{"first", "second"} {
		write("campaigns.db", text)
		if err := b.Put(t.Context(), "0", from); err != nil {
			t.Fatal(err)
		}
	}
	if err := b.Put(t.Context(), "11", from); err != nil {
		t.Fatal(err)
	}
	if found, err := b.Get(t.Context(), "0", to); !found || err != nil {
		t.Fatalf("what was put: %v, %v", found, err)
	}
	for name, want := range map[string]string{"campaigns.db": "second", "release-7/1-raft/logs/n1/stderr.log": long} {
		if text, err := os.ReadFile(filepath.Join(to, name)); string(text) != want {
			t.Errorf("%s has %d bytes, want %d: %v", name, len(text), len(want), err)
		}
	}
	if names, err := b.Names(t.Context()); !slices.Equal(names, []string{"0", "11"}) {
		t.Errorf("names %q, %v", names, err)
	}
	if _, err := b.client.PutObject(t.Context(), b.name, b.key("broken"), hostile(t), -1, minio.PutObjectOptions{PartSize: partSize}); err != nil {
		t.Fatal(err)
	}
	part := filepath.Join(t.TempDir(), "part")
	if _, err := b.Get(t.Context(), "broken", part); err == nil {
		t.Error("a broken archive is taken")
	}
	if _, err := os.Stat(part); err == nil {
		t.Error("a part of a directory is there")
	}
	err := open(t, address, "wrong").Put(t.Context(), "0", from)
	if err == nil || strings.Contains(err.Error(), "wrong") {
		t.Errorf("with a wrong key: %v", err)
	}
}

// hostile is an archive with a file above its directory.
func hostile(t *testing.T) *bytes.Buffer {
	t.Helper()
	var packed bytes.Buffer
	compressed := gzip.NewWriter(&packed)
	files := tar.NewWriter(compressed)
	err := files.WriteHeader(&tar.Header{Name: "../out", Typeflag: tar.TypeReg, Mode: 0o644})
	if err := errors.Join(err, files.Close(), compressed.Close()); err != nil {
		t.Fatal(err)
	}
	return &packed
}

// No archive writes outside of its directory.
func TestUnpackStaysInside(t *testing.T) {
	dir := t.TempDir()
	if err := unpack(hostile(t), filepath.Join(dir, "in")); err == nil {
		t.Error("a file outside was written")
	}
	if _, err := os.Stat(filepath.Join(dir, "out")); err == nil {
		t.Error("there is a file outside")
	}
}

func TestAddress(t *testing.T) {
	for _, address := range []string{"results", "https://s3.example.com", "s3://results",
		"https://me:secret@s3.example.com/results", "https://me:/secret@s3.example.com/results", "https://me:secret/@s3.example.com/results"} {
		if err := Check(address); err == nil || strings.Contains(err.Error(), "secret") {
			t.Errorf("%s: %v", address, err)
		}
	}
}
