package fromfile

import (
	"context"
	"errors"
	"fmt"
	"strconv"

	"github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/ast"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/keyword"
)

// An inquiry is a step, or a word for what a client is asked. At most one of them is set.
type inquiry struct {
	word history.Kind
	step *step
}

// UnmarshalYAML implements yaml.NodeUnmarshaler.
func (i *inquiry) UnmarshalYAML(node ast.Node) error {
	if _, scalar := node.(ast.ScalarNode); scalar {
		err := yaml.NodeToValue(node, &i.word)
		i.word = keyword.Usual(i.word, history.Read, history.Write, byClient)
		return err
	}
	i.step = new(step)
	return yaml.NodeToValue(node, i.step, yaml.Strict())
}

// byClient has the program of clients asked who leads, by the operation leading.
const (
	byClient history.Kind = "client"
	leading  history.Kind = "leader"
)

// termOf reads the term in which a node says that it leads. The name of a leader is none: then all nodes
// would seem to lead.
func termOf(said string) (int, error) {
	term, err := strconv.Atoi(said)
	if err != nil || term < 0 {
		return 0, fmt.Errorf("invalid term %.60s in the answer to the leader query (want a non-negative integer, or no value)", said)
	}
	return term, nil
}

// allAnswer returns nil if every node that clients ask answers the step with ok.
func (s *system) allAnswer(ctx context.Context, c cluster.Cluster, step *step, nodes []cluster.Node) error {
	if _, simulated := cluster.As[launcher](c); simulated && len(step.Run) > 0 {
		return s.sessionOf(c).readiness.check(func() error { return s.askAll(ctx, c, "ready", step, nodes) })
	}
	return s.askAll(ctx, c, "ready", step, nodes)
}

// askAll is allAnswer without pauses between attempts.
func (s *system) askAll(ctx context.Context, c cluster.Cluster, key string, step *step, nodes []cluster.Node) error {
	a := s.newAsker(c)
	defer a.close()
	for _, node := range nodes {
		r := reply{question: s.question(c, node)}
		_, err := a.exchange(ctx, step, &r)
		if errors.Is(err, harness.ErrPrecondition) {
			return fmt.Errorf("%s: %s reports that it is not ready: %s", key, node, r.summary())
		}
		if err != nil {
			return fmt.Errorf("%s: %s: %w", key, node, err)
		}
	}
	return nil
}
