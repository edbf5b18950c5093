// Package seaweedraft reproduces bugs in github.com/seaweedfs/raft v1.2.4. Each test drives one server and,
// where it needs a leader, plays that leader by calling the server's request methods.
package seaweedraft
