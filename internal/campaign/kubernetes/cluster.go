package kubernetes

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	refused "k8s.io/apimachinery/pkg/api/errors"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/yaml"
	"k8s.io/client-go/dynamic"

	pods "github.com/rashomon-io/rashomon/harness/cluster/kubernetes"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
)

const (
	poll    = 2 * time.Second
	patient = 5 * time.Minute // with a server that does not answer
)

var (
	jobs  = schema.GroupVersionResource{Group: "batch", Version: "v1", Resource: "jobs"}
	kinds = map[string]schema.GroupVersionResource{"Job": jobs, "ServiceAccount": {Version: "v1", Resource: "serviceaccounts"}}
)

// A Cluster is the one that kubectl would talk to, and its namespace.
type Cluster struct {
	client    dynamic.Interface
	Namespace string
}

// Connect connects to it.
func Connect() (*Cluster, error) {
	config, namespace, err := pods.Connect()
	if err != nil {
		return nil, err
	}
	client, err := dynamic.NewForConfig(config)
	return &Cluster{client, namespace}, err
}

// Start begins the job, or leaves it as it is if it has begun.
func (c *Cluster) Start(ctx context.Context, j Job) error {
	var text bytes.Buffer
	if err := j.Print(&text); err != nil {
		return err
	}
	for decoder := yaml.NewYAMLOrJSONDecoder(&text, text.Len()); ; {
		var object unstructured.Unstructured
		if err := decoder.Decode(&object); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		objects := c.client.Resource(kinds[object.GetKind()]).Namespace(c.Namespace)
		_, err := objects.Apply(ctx, object.GetName(), &object, meta.ApplyOptions{FieldManager: "rashomon"})
		if refused.IsInvalid(err) && strings.Contains(err.Error(), "field is immutable") {
			return errors.New("a job with this name already exists with different settings; choose another name or delete that job")
		}
		if err != nil {
			return err
		}
	}
}

// A Status is how far a job is.
type Status struct {
	Done, Running int64 // shards
	ended         bool
	failed        error
}

// Follow tells how far the job is, until it has ended. Its error says why it has failed, or is ctx's.
func (c *Cluster) Follow(ctx context.Context, name string, tell func(Status)) error {
	for answered := time.Now(); ; {
		job, err := c.client.Resource(jobs).Namespace(c.Namespace).Get(ctx, name, meta.GetOptions{})
		switch {
		case ctx.Err() != nil:
			return ctx.Err()
		case refused.IsNotFound(err): // somebody has deleted it
			return err
		case err != nil && time.Since(answered) > patient:
			return err
		case err == nil:
			answered = time.Now()
			status := statusOf(job)
			if tell(status); status.ended {
				return status.failed
			}
		}
		if !concurrently.Sleep(ctx, poll) {
			return ctx.Err()
		}
	}
}

func statusOf(job *unstructured.Unstructured) (s Status) {
	s.Done, _, _ = unstructured.NestedInt64(job.Object, "status", "succeeded")
	s.Running, _, _ = unstructured.NestedInt64(job.Object, "status", "active")
	conditions, _, _ := unstructured.NestedSlice(job.Object, "status", "conditions")
	for _, condition := range conditions {
		c, _ := condition.(map[string]any)
		if c["status"] != "True" {
			continue
		}
		switch c["type"] {
		case "Complete":
			s.ended = true
		case "Failed":
			s.ended, s.failed = true, fmt.Errorf("job %s failed: %v: %v", job.GetName(), c["reason"], c["message"])
		}
	}
	return s
}

// Delete removes the job and its pods. What they have found stays.
func (c *Cluster) Delete(ctx context.Context, name string) error {
	after := meta.DeletePropagationBackground
	return c.client.Resource(jobs).Namespace(c.Namespace).Delete(ctx, name, meta.DeleteOptions{PropagationPolicy: &after})
}
