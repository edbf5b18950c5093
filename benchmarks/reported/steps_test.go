package reported

import (
	"cmp"
	"embed"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"

	"github.com/rashomon-io/rashomon/rashomontest"
)

// A scene adds steps to a scenario. Rashomon records only Read and Write, so counters and deleted keys are asserted.
type scene struct{ *rashomontest.Scenario }

func (s scene) must(err error) {
	s.Helper()
	if err != nil {
		s.Fatalf("the scenario went wrong: %v", err)
	}
}

func (s scene) inject(format string, args ...any) { s.Inject(fmt.Sprintf(format, args...)) }

// others returns the nodes besides the given ones.
func (s scene) others(nodes ...string) []string {
	return slices.DeleteFunc(slices.Clone(s.Nodes()), func(n string) bool { return slices.Contains(nodes, n) })
}

// roles returns the leader and the two followers, once all of them serve.
func (s scene) roles() (leader, first, second string) {
	for _, node := range s.Nodes() {
		s.awaitRead(node, "unwritten")
	}
	leader = s.Leader()
	followers := s.others(leader)
	return leader, followers[0], followers[1]
}

func (s scene) restart(nodes ...string) {
	s.Kill(nodes...)
	s.Heal()
}

func (s scene) awaitRead(node, key string) {
	s.Helper()
	s.Await("a read at "+node, func() error {
		_, _, err := s.Read(node, key)
		return err
	})
}

func (s scene) awaitWrite(node, key string, value int64) {
	s.Helper()
	s.Await("a write at "+node, func() error { return s.Write(node, key, value) })
}

// fill writes the keys k0, k1 and so on, one after the other.
func (s scene) fill(node string, keys int) {
	s.Helper()
	for i := range keys {
		s.must(s.Write(node, fmt.Sprint("k", i), int64(i)))
	}
}

// request is not recorded.
func (s scene) request(node, method, path, body string) error {
	_, err := client(s.Address(node)).do(s.Context(), method, path, body)
	return err
}

func (s scene) snapshot(node string) {
	s.Helper()
	s.must(s.request(node, http.MethodPost, "/snapshot", ""))
}

// transfer makes a node the leader.
func (s scene) transfer(to string) {
	s.Helper()
	s.Await("a transfer to "+to, func() error {
		if leader := s.Leader(); leader != to {
			return cmp.Or(s.request(leader, http.MethodPost, "/transfer/"+to, ""), fmt.Errorf("%s led", leader))
		}
		return nil
	})
}

func (s scene) increment(node string) error {
	return s.request(node, http.MethodPost, "/kv/counter", "1")
}

// peek waits for a read that is not recorded.
func (s scene) peek(node, key string) (value int64, found bool) {
	s.Helper()
	s.Await("a read at "+node, func() (err error) {
		value, found, err = client(s.Address(node)).Read(s.Context(), key)
		return err
	})
	return value, found
}

const wrongCount = "the counter is wrong"

func (s scene) expectCount(node string, want int64) {
	s.Helper()
	if got, _ := s.peek(node, "counter"); got != want {
		s.Fatalf("%s: %s has %d after %d increments", wrongCount, node, got, want)
	}
}

// together calls f with 0 to n-1 concurrently, and waits for all calls.
func together(n int, f func(i int)) {
	var calls sync.WaitGroup
	for i := range n {
		calls.Go(func() { f(i) })
	}
	calls.Wait()
}

const resurrected = "the deleted key is back"

func (s scene) expectDeleted(key string, nodes ...string) {
	s.Helper()
	for _, node := range nodes {
		if value, found := s.peek(node, key); found {
			s.Fatalf("%s: %s has %s=%d", resurrected, node, key, value)
		}
	}
}

// site returns "FILE:LINE" for the first line of a method that contains some text.
func (s scene) site(file, method, text string) string {
	s.Helper()
	source, err := sources.ReadFile(file)
	s.must(err)
	inside := false
	for i, line := range strings.Split(string(source), "\n") {
		if strings.HasPrefix(line, "func ") {
			inside = strings.Contains(line, ") "+method+"(")
		}
		if inside && strings.Contains(line, text) {
			return fmt.Sprintf("%s:%d", file, i+1)
		}
	}
	s.Fatalf("the method %s in %s has no %q", method, file, text)
	return ""
}

//go:embed */*.go
var sources embed.FS
