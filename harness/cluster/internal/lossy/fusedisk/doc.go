// Package fusedisk serves a lossy.Disk to real processes as a FUSE file system.
package fusedisk
