// Package gateway runs an S3-compatible server for tests, which checks signatures: the one of rclone serve s3.
package gateway

import (
	"net/http/httptest"
	"testing"

	"github.com/rclone/gofakes3"
	"github.com/rclone/gofakes3/s3mem"
)

// The credentials of whoever may use it.
const (
	User = "tester"
	Key  = "not-to-be-told"
)

// Serve returns the address of an empty bucket, which is there until the test ends.
func Serve(t *testing.T) (address string) {
	t.Helper()
	buckets := s3mem.New()
	if err := buckets.CreateBucket(t.Context(), "results"); err != nil {
		t.Fatal(err)
	}
	server := httptest.NewServer(gofakes3.New(buckets, gofakes3.WithV4Auth(map[string]string{User: Key})).Server())
	t.Cleanup(server.Close)
	return server.URL + "/results"
}
