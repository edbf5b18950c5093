// Package etcdbugs has the regression cases for the bugs that etcd's robustness tests record. Each is a scripted trial
// of the built-in etcd target in the simulation. Hunts know nothing of them.
//
// The cases build many releases of etcd, so they are benchmarks:
//
//	go test ./benchmarks/etcdbugs -bench . -benchtime 1x -timeout 0
package etcdbugs
