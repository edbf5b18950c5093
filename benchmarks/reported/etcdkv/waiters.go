package main

import "sync"

// waiters pass results from the node to the requests that wait for them.
type waiters[K comparable, V any] struct {
	mu       sync.Mutex
	channels map[K]chan V
}

// add returns a channel for the first result under a key. The caller must remove the key.
func (w *waiters[K, V]) add(key K) <-chan V {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.channels == nil {
		w.channels = map[K]chan V{}
	}
	w.channels[key] = make(chan V, 1)
	return w.channels[key]
}

func (w *waiters[K, V]) remove(key K) {
	w.mu.Lock()
	defer w.mu.Unlock()
	delete(w.channels, key)
}

func (w *waiters[K, V]) resolve(key K, result V) {
	w.mu.Lock()
	defer w.mu.Unlock()
	select {
	case w.channels[key] <- result:
	default:
	}
}
