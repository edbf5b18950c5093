// Package etcd reproduces two bugs of etcd v3.7.4. The loss of a snapshot has a test. The early expiry of a lease
// has only a benchmark, because the public API cannot force the order of its race.
package etcd
