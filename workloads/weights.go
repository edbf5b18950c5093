package workloads

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"reflect"
	"slices"
	"strings"

	"github.com/goccy/go-yaml"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/workloadtable"
	"github.com/rashomon-io/rashomon/internal/base/yamlfile"
)

// Weighed returns one of the built-in workloads with the weights that a file gives to its
// operations:
//
//	workload: register
//	weights: {read: 90, write: 10}
//	keys: 20
//	claims: {guarantees: [monotonic reads]}
//
// An operation without a weight is left out, which only a compare-and-set, a delete or a remove can be.
// Keys are those that are in use at the same time, of registers, queues and transactions.
// Transactions have no weights; fewer keys mean more contention. Claims take the place of the
// system's; they are nil if the file has none.
func Weighed(path string) (harness.Workload, *history.Claim, error) {
	content, err := yamlfile.Read(path)
	if errors.As(err, new(*fs.PathError)) {
		return nil, nil, fmt.Errorf("%w; want a file that names a workload, such as workload: register", err)
	}
	if err != nil {
		return nil, nil, err
	}
	var f weights
	documents := yaml.NewDecoder(bytes.NewReader(content), yaml.Strict())
	err = documents.Decode(&f)
	if errors.Is(err, io.EOF) {
		return nil, nil, fmt.Errorf("%s is empty; it should name a workload", path)
	}
	if err == nil && !errors.Is(documents.Decode(new(any)), io.EOF) {
		err = errors.New("want a single YAML document; remove everything after ---")
	}
	if err == nil {
		err = yamlfile.RefuseEmptyEntries(content)
	}
	if err == nil && f.Workload == "" {
		err = errors.New("the key workload is missing or empty; name a workload, such as workload: register")
	}
	if err != nil {
		if wrong, ok := errors.AsType[yaml.Error](err); ok && wrong.GetToken() != nil {
			at, message := wrong.GetToken().Position, wrong.GetMessage()
			if other, ok := errors.AsType[*yaml.TypeError](err); ok {
				message = "want " + yamlType(other.DstType)
			}
			return nil, nil, fmt.Errorf("%s:%d:%d: %s", path, at.Line, at.Column, message)
		}
		return nil, nil, fmt.Errorf("%s: %w", path, err)
	}
	workload, err := f.workload()
	if err != nil {
		return nil, nil, fmt.Errorf("%s: %w", path, err)
	}
	return workload, f.Claims, nil
}

type weights struct {
	Workload string
	Weights  map[history.Kind]int
	Keys     int
	Claims   *history.Claim
}

// yamlType names the YAML type that decodes into t, which is the type of a field of weights.
func yamlType(t reflect.Type) string {
	switch t.Kind() {
	case reflect.Int:
		return "a whole number"
	case reflect.String:
		return "a string"
	case reflect.Slice:
		return "a list"
	case reflect.Bool:
		return "true or false"
	default:
		return "a mapping"
	}
}

func (f weights) workload() (harness.Workload, error) {
	usual, err := ByName(f.Workload)
	if err != nil {
		return nil, err
	}
	if err := f.validate(usual); err != nil {
		return nil, err
	}
	switch usual := usual.(type) {
	case Register:
		r := Register{Keys: f.Keys, CompareAndSetPercent: f.percent(history.CompareAndSet), DeletePercent: f.percent(history.Delete)}
		r.ReadPercent = max(1, min(f.percent(history.Read), 100-r.CompareAndSetPercent-r.DeletePercent-f.percent(history.Write))) // the rest are writes
		if f.Weights[history.CompareAndSet] == 0 {
			r.CompareAndSetPercent = -1 // none
		}
		return r, nil
	case Queue:
		return Queue{Queues: f.Keys, EnqueuePercent: f.percent(history.Enqueue)}, nil
	case Set:
		return Set{ReadPercent: f.percent(history.ReadAll), RemovePercent: f.percent(history.Remove)}, nil
	case Counter:
		return Counter{ReadPercent: f.percent(history.Read)}, nil
	case Bank:
		return Bank{ReadPercent: f.percent(history.ReadAll)}, nil
	case Log:
		return Log{ReadPercent: f.percent(history.ReadLog)}, nil
	case *KV:
		return &KV{Weights: f.Weights}, nil
	case *Watch:
		return &Watch{Weights: f.Weights}, nil
	case *Transactions:
		return &Transactions{Mix: usual.Mix, Keys: f.Keys}, nil
	}
	return nil, fmt.Errorf("the %s workload does not support weights; only register, set, counter, queue, bank, log, kv and watch do", f.Workload)
}

// percent is the kind's share of all operations, and at least 1 if it has a weight.
func (f weights) percent(kind history.Kind) int {
	all := 0
	for _, weight := range f.Weights {
		all += weight
	}
	return max(min(1, f.Weights[kind]), 100*f.Weights[kind]/all)
}

func (f weights) validate(usual harness.Workload) error {
	if _, ok := usual.(*Transactions); ok && f.Weights != nil {
		return fmt.Errorf("the %s workload does not support weights; set keys instead", f.Workload)
	} else if !ok {
		if err := f.validateWeights(usual); err != nil {
			return err
		}
	}
	switch usual.(type) {
	case Register, Queue, *Transactions:
	default:
		if f.Keys != 0 {
			return fmt.Errorf("keys: the %s workload has a fixed number of keys; only register, queue and the transactional workloads support this setting", f.Workload)
		}
	}
	if f.Keys < 0 || f.Keys > 10_000 {
		return fmt.Errorf("keys: %d (want 1 to 10000)", f.Keys)
	}
	if f.Claims != nil {
		return f.Claims.Validate()
	}
	return nil
}

func (f weights) validateWeights(usual harness.Workload) error {
	switch usual.(type) {
	case *KV, *Watch:
		return validateKVWeights(f.Weights)
	}
	var known []string
	for _, o := range usual.(harness.Sampler).Samples(1) {
		if slices.Contains(known, string(o.Kind)) || o.Kind == history.CreateIfAbsent { // Creates have no share of their own.
			continue
		}
		known = append(known, string(o.Kind))
		if f.Weights[o.Kind] <= 0 && !history.Kinds(nil).Of(o.Kind).Compares {
			return fmt.Errorf("weights: %s needs a weight greater than 0", o.Kind)
		}
	}
	if kind := workloadtable.Of(usual.Name()).Removal; kind != "" {
		known = append(known, string(kind))
	}
	for kind, weight := range f.Weights {
		if !slices.Contains(known, string(kind)) || weight < 0 || weight > 1_000_000 {
			return fmt.Errorf("weights: %s: %d (want 0 to 1000000, for %s)", kind, weight, strings.Join(known, ", "))
		}
	}
	return nil
}
