// Package upstream holds reproductions of bugs that Rashomon found in other systems, with one package per
// system. They use only the system's public API and its files, and this module does not import Rashomon,
// so a maintainer of the system can copy a directory and run it.
//
// A test passes when the bug shows in the release that go.mod pins, and fails once the bug is fixed. Cases
// named "control" take the same steps without the trigger and require correct behavior. Benchmarks measure
// bugs that are races or take minutes to show in full.
//
//	go test ./...
//	go test ./nats -run '^$' -bench . -benchtime 1x
//	go test ./etcd -run '^$' -bench . -benchtime 20x
package upstream
