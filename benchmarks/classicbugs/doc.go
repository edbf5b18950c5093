// Package classicbugs tests that the default hunt finds classic storage and network bugs, and passes the
// same server without them. The file store.yaml lists the bugs, and the directory server has their code.
package classicbugs
