// Package recovery is the second table of the verdict matrix. It tests verdicts on recovery and availability against a
// reference service, testdata/service, whose nodes record when they did not serve.
//
// A cell is one trial with scripted faults, named TOPOLOGY/LOAD/DEFECT. The topologies are:
//
//	single      one node
//	replicas    three servers, of which two forward requests to the first
//	dependency  two servers over a store that is not under test
//	worker      the same, and a node that has no port
//
// The load is a client or a function of a rashomontest.System, or a command or an Antithesis suite of a target file.
// It may also be a scenario, with a workload beside its steps or with the steps alone. Steps alone send no compare-and-set,
// and nothing between two faults, so they have no cells for defects that need those.
// The drivers' own check only pings, and a scenario asserts nothing after a fault, so neither finds a defect.
// A restart triggers these, under a recovery timeout of 10 s:
//
//	none              pass
//	slow              pass         the servers start late and answer late; they get the default timeout
//	hangs             no recovery  the servers answer only pings
//	refuses           no recovery  the servers fail every compare-and-set
//	one-node          no recovery  one server hangs
//	one-node-refuses  no recovery  one server fails every compare-and-set
//	cured             no recovery  the servers hang until another restart, 30 s later
//	one-node-cured    no recovery  the same for one server
//	refusal-cured     no recovery  the same for compare-and-set
//
// A few cells have further defects. Their names end with any bound of "unavailable for at most", with "health" if the
// store has that step, and with "spread" if the load runs in parallel:
//
//	stalls            the servers hang for 18 s, which breaks a bound of 6 s and keeps one of 40 s
//	stalls-after-cut  the same after a long partition, with no retransmission pending
//	waits-for-tcp     the control: a retransmission is pending, so the bound holds
//	loading           the store listens but refuses for 18 s, which breaks the bound unless it has a health step
//	loading-long      the same for 150 s, which outlasts the default recovery timeout
//	cached            the load stops connecting before the faults, which is inconclusive
//
// The expected verdict follows from the nodes' records and the manual, never from the checker, and a cell fails if its
// defect never triggered. All loads must get the same verdict, with one exception from the manual: a load that is not
// spread may miss a cured defect of one node, if that node recorded at most one request meanwhile.
//
// TestEndings has the cells about the end of a trial, against testdata/depot: a check that consumes what it reads, replicas
// that must get no writes before it, nodes whose ports stay closed, and what the final restart may cure or cause.
//
// TestDefaults has the cells for the promises that a target file makes without mentioning them, against testdata/keeper.
// Each fault or policy that allows a symptom also has cells in which it must not: another node, another time, another symptom.
//
// The full tier simulates a sample, with the patched runtime. The nightly tier simulates every cell, runs a sample in
// the worlds process, netns and docker, and tries check-target on a client that has only locks. All need linux/amd64.
// To run some cells with another seed, and keep their run directories:
//
//	RASHOMON_NIGHTLY_TESTS=1 go test ./benchmarks/verdicts/recovery -v -artifacts -run 'TestMatrix/worker/./^hangs$' -seed 2
package recovery
