// Package etcd reproduces a race in the lease expiry of etcd v3.7.4. It has a benchmark and no test, because
// the public API cannot force the order of the race.
package etcd
