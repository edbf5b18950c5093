// Package kubernetes has a cluster carry out a campaign: an Indexed Job, of which each pod is a shard.
//
// Its manifests are text, and its client takes any object: Kubernetes' own types would make the
// command larger by a third.
package kubernetes

import (
	_ "embed"
	"errors"
	"fmt"
	"io"
	"strings"

	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/apimachinery/pkg/util/validation"

	pods "github.com/rashomon-io/rashomon/harness/cluster/kubernetes"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

const (
	// Results is where the volume is in a pod, and Index what stands for the pod's number in a
	// Job's Arguments, from 0 on.
	Results = "/results"
	Index   = "$(SHARD)"
)

// A Job is a campaign to be shared by pods.
type Job struct {
	Name      string
	Image     string   // whose entry point is the command
	Arguments []string // of each pod
	Shards    int
	Parallel  int // pods at a time
	CPU       string
	Memory    string
	Claim     string // the name of a PersistentVolumeClaim, for results; or else
	Bucket    string // where the Arguments have each pod put them, and
	Secret    string // the name of the one that has the bucket's credentials, as variables of the environment
	Usage     int    // the exit code after which nothing is tried again
}

// Validate says what is wrong with the job.
func (j Job) Validate() error {
	if j.Image == "" || (j.Claim == "") == (j.Bucket == "") || (j.Bucket == "") != (j.Secret == "") {
		return errors.New("a job needs an image and one place for its results: either a PersistentVolumeClaim, or a bucket and a Secret with its credentials")
	}
	if wrong := validation.IsDNS1123Label(j.Name); len(wrong) > 0 {
		return fmt.Errorf("%q is not a valid Kubernetes name: %s", j.Name, wrong[0])
	}
	for _, quantity := range []string{j.CPU, j.Memory} {
		if _, err := resource.ParseQuantity(quantity); err != nil {
			return fmt.Errorf("%q is not a Kubernetes quantity such as 500m or 2Gi: %w", quantity, err)
		}
	}
	return nil
}

//go:embed job.yaml
var manifests string

var manifestTemplate = pods.Manifest("job.yaml", manifests)

// Print writes the manifests, as kubectl apply takes them.
func (j Job) Print(w io.Writer) error { return manifestTemplate.Execute(w, j) }

// Literal are the Arguments, of which Kubernetes is to expand nothing but Index.
func (j Job) Literal() (arguments []string) {
	return xslices.Map(j.Arguments, strings.NewReplacer(Index, Index, "$", "$$").Replace)
}
