package main

import (
	"context"
	"net/http"
	"os"
	"strings"
	"sync"
	"time"
)

var (
	bufferMu sync.Mutex
	buffered []string // acknowledged members that Redis may not have yet
)

func readMembers(r *http.Request) ([]string, error) {
	return rdb.SMembers(r.Context(), "members").Result()
}

func addMember(r *http.Request) (any, error) {
	ctx, member := r.Context(), r.PathValue("member")
	if stage("write-behind") != "right" {
		return nil, bufferMember(member)
	}
	err := rdb.SAdd(ctx, "members", member).Err()
	if err == nil || stage("error-as-rejection") == "right" {
		return nil, err
	}
	if stage("error-as-rejection") == "partial" && rdb.SIsMember(ctx, "members", member).Val() {
		return nil, nil // only the reply was lost
	}
	return nil, errRejected
}

func bufferMember(member string) error {
	bufferMu.Lock()
	defer bufferMu.Unlock()
	buffered = append(buffered, member)
	if stage("write-behind") == "bug" {
		return nil
	}
	// Keep a copy on disk, so that the buffer survives a crash.
	if err := os.WriteFile(*spool+".new", []byte(strings.Join(buffered, "\n")), 0o600); err != nil {
		return err
	}
	return os.Rename(*spool+".new", *spool)
}

func startFlusher() {
	saved, _ := os.ReadFile(*spool) // missing at the first start
	buffered = strings.Fields(strings.Trim(string(saved), "\x00"))
	go func() {
		for range time.Tick(250 * time.Millisecond) {
			bufferMu.Lock()
			if len(buffered) > 0 && rdb.SAdd(context.Background(), "members", buffered).Err() == nil {
				buffered = nil
			}
			bufferMu.Unlock()
		}
	}()
}
