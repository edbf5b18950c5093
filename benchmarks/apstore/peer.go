package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"sync/atomic"
	"time"
)

const (
	maxHints       = 64 // for each peer; anti-entropy delivers what does not fit
	retryInterval  = 500 * time.Millisecond
	repairInterval = 3 * time.Second
)

var client = &http.Client{Timeout: 2 * time.Second}

// A peer replicates to and from one other node.
type peer struct {
	address  string
	store    *store
	outbox   chan cell
	suspects chan string  // keys for read repair
	failures atomic.Int64 // consecutive failed requests
}

func startPeer(address string, data *store) *peer {
	p := &peer{address: address, store: data, outbox: make(chan cell, maxHints), suspects: make(chan string, 1024)}
	go p.push()
	go p.antiEntropy()
	go p.readRepair()
	return p
}

// offer adds item to queue unless that is full.
func offer[T any](queue chan<- T, item T) {
	select {
	case queue <- item:
	default:
	}
}

// push sends local updates. While the peer is unreachable, they wait in memory as hints.
func (p *peer) push() {
	for first := range p.outbox {
		batch := []cell{first}
		for range len(p.outbox) {
			batch = append(batch, <-p.outbox)
		}
		for p.exchange("/peer/push", batch) != nil {
			time.Sleep(retryInterval)
			if enabled == hintRestamped {
				now := timestampOf(time.Now())
				for i := range batch {
					batch[i].Time = now + timestamp(i)
				}
			}
		}
	}
}

// antiEntropy periodically fetches the buckets in which the peer differs.
func (p *peer) antiEntropy() {
	for {
		p.exchange("/peer/digest", p.store.summary()) // The next round is the retry.
		time.Sleep(repairInterval)
		if enabled == tombstonePurged {
			p.store.purge(2 * repairInterval)
		}
	}
}

// readRepair fetches the peer's copy of the rows that clients have read, in batches.
func (p *peer) readRepair() {
	for first := range p.suspects {
		time.Sleep(retryInterval)
		keys := map[string]bool{first: true}
		for range len(p.suspects) {
			keys[<-p.suspects] = true
		}
		p.exchange("/peer/rows", keys) // Best effort.
	}
}

// exchange sends a request and merges the cells in the response.
func (p *peer) exchange(path string, request any) error {
	if enabled == peerEvicted && p.failures.Load() >= 8 {
		return errors.New("the peer is dead")
	}
	cells, err := post("http://"+p.address+path, request)
	if err != nil {
		p.failures.Add(1)
		return err
	}
	p.failures.Store(0)
	return p.store.merge(cells)
}

func post(url string, request any) ([]cell, error) {
	body, err := json.Marshal(request)
	if err != nil {
		return nil, err
	}
	response, err := client.Post(url, "application/json", bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return nil, errors.New(response.Status)
	}
	body, err = io.ReadAll(response.Body)
	if err != nil {
		return nil, err
	}
	var cells []cell
	err = json.Unmarshal(body, &cells)
	return cells, err
}
