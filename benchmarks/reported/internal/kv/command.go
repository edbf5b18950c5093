// Package kv has the commands and the HTTP API that the three servers share.
package kv

import "errors"

// An Op is a kind of command.
type Op string

// Add increments a counter, and Swap is a compare-and-set.
const (
	Get    Op = "get"
	Put    Op = "put"
	Delete Op = "delete"
	Swap   Op = "swap"
	Add    Op = "add"
)

// A Command is one request of a client.
type Command struct {
	Op       Op     `json:"op"`
	Key      string `json:"key"`
	Value    string `json:"value,omitempty"`
	Expected string `json:"expected,omitempty"`
	Delta    int64  `json:"delta,omitempty"`
}

// A Result is the answer to a command. The zero value is that of a successful update.
type Result struct {
	Value string `json:"value,omitempty"`
	// Missing means that a Get found no value, and Mismatch that a Swap did not find the expected one.
	Missing  bool `json:"missing,omitempty"`
	Mismatch bool `json:"mismatch,omitempty"`
}

// ErrRejected means that a command has had no effect and never will. After any other error, it may have.
var ErrRejected = errors.New("rejected")
