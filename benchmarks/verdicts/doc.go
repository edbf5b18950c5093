// Package verdicts tests verdicts against a reference store that records what it really did.
//
// Each cell of the matrix is a whole trial in virtual time, with one defect, one workload and one claim. Its
// expected verdict and counts follow from the store's record and the rules in the manual, never from the checker.
// Where clients may be unable to tell what happened, a cell accepts each verdict that the rules permit.
// Each witness is also checked alone, by package witnesstest.
//
// TestServices has the cells for elections, jobs and leases, TestStatusAccepted those for jobs over HTTP, TestProbes those for
// answers that lack fields, TestScenarios those for Play, and TestAvailability those for failovers and partial service.
// Package recovery has a further table, for systems that stop serving and for the default promises. Leaks need a hunt, so their
// cells are TestLeaks in package classicbugs.
//
// The full tier runs a sample, and the nightly tier every cell. To run some of them:
//
//	RASHOMON_NIGHTLY_TESTS=1 go test ./benchmarks/verdicts -v -run 'TestMatrix/^lag$/^set$/^converges$'
package verdicts
