// Package files implements the file system calls of simulated processes.
//
// Names, attributes and locks are kept in memory, so they are the same in every run. The contents of
// each regular file are in a real backing file, so that it can be mapped. Package lossy provides the
// crash model and the faults of the data directory. The rest of the real file system is visible, but
// read-only. New files in /tmp and /var/tmp go to the node's temporary directory. /proc and /sys have only
// what has been published.
//
// Processes have root's privileges: permissions are stored but not enforced.
//
// The package has no locks. It relies on the simulation to run one goroutine at a time until it blocks.
package files
