// Package rashomontest tests a replicated system under faults, from go test.
//
// It starts several nodes of your server, and has many clients use them at once. Meanwhile it cuts the network,
// kills and pauses nodes, and takes their power away. It then checks that what the clients saw is linearizable:
// each operation took effect at one instant between its call and its return, as if there were a single copy of the
// data. A stale read or a lost write fails the test, with an explanation and an HTML report.
//
//	func TestStore(t *testing.T) {
//		rashomontest.Hunt(t, rashomontest.System{
//			Package: "../cmd/store",
//			Args: func(n rashomontest.Node) []string {
//				return []string{"-id", n.Name, "-listen", n.Listen, "-dir", n.Data, "-peers", n.JoinPeers(",", "%s=%s")}
//			},
//			Dial: func(ctx context.Context, address string) (rashomontest.Client, error) {
//				return newClient(address), nil
//			},
//		})
//	}
//
// A [System] says how to start a node, and a [Client] how to talk to one. [Run] runs one trial: one cluster under one
// schedule of faults. [Hunt] runs many, each with other faults, load and cluster size. In the simulation, it also shrinks
// the first that fails. [System.Drivers] runs a test that you already have in place of a client.
// [Play] runs a function that spells out its faults and requests, step by step.
// [Compare] runs several systems under the same faults, and shows what each one refused and got wrong. To check
// against a Porcupine model of your own, set [System.Model] to a [Porcupine]. Each of these functions also takes a
// target that is written by hand, or a trial with workloads and faults of your own; see [Subject].
//
// Keep the test in a module of its own, as "rashomon init --go" does. In your own module, go mod tidy would raise the
// go line and the dependencies of the code under test to Rashomon's.
//
// # Where nodes run
//
// A Go server runs unmodified in a deterministic simulation. Its sockets, files and clock belong to the harness, so
// trials run faster than real time and a failure repeats exactly. Any other server runs as local processes or in
// containers, unless you ask for the simulation.
//
// # Flags
//
// These flags of go test apply to every call in the package:
//
//	-rashomon.seed N          the first seed (default: a random one)
//	-rashomon.seeds N         the number of trials of a hunt (default: 50 or 100 in the simulation, otherwise 3),
//	                          of a scenario (default: 10 or 1), or of each compared system (default: 1)
//	-rashomon.for DURATION    hunt or compare for this long instead; raise go test's -timeout to match
//	-rashomon.keep-going      continue a hunt or comparison after the first failure
//	-rashomon.repeat-every N  run one in N simulated seeds twice, to check determinism (default: 100)
//	-rashomon.trial ID        run only the trial of a saved failure, whose name ends with the ID
//	-rashomon.world NAME      sim, process, or a world that the test imports, such as docker with package containers;
//	                          on linux/amd64, sim also simulates a Command, an Image or Containers
//
// # Reports and saved failures
//
// Runs are saved under rashomon-runs in the package's directory, or in t.ArtifactDir with go test -artifacts. Like
// go test -fuzz, a failure is also saved under testdata/rashomon, and later runs replay it first. Commit it as a
// regression test.
//
// Each trial runs in a new process of the test binary, which runs the test function again up to the call of Run,
// Hunt, Play or Compare. The code before that call should be quick, and must build the same System every time. If the
// test fails, is skipped or logs in a trial, it does so in your test too.
package rashomontest
