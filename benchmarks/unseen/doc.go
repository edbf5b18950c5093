// Package unseen measures how many bugs the default hunt finds in stores that were written without knowledge of its search.
//
// Each store in testdata has twelve bugs, and a test that shows the harm of each. The search may be
// developed on the Raft store. The Paxos store is held out: whoever changes the search must not read it, or tune on its results.
package unseen
