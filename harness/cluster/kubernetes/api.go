package kubernetes

import (
	"bytes"
	"context"
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"text/template"
	"time"

	refused "k8s.io/apimachinery/pkg/api/errors"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/yaml"
	"k8s.io/client-go/dynamic"
	_ "k8s.io/client-go/plugin/pkg/client/auth" // auth-provider: oidc, and advice for the providers that were removed
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"

	"github.com/rashomon-io/rashomon/internal/base/concurrently"
)

const (
	// requestTimeout bounds one answer of the API server.
	requestTimeout = 30 * time.Second
	// poll is how often pods are looked at while they start or end.
	poll = 200 * time.Millisecond
)

var (
	jobKind = schema.GroupVersionResource{Group: "batch", Version: "v1", Resource: "jobs"}
	podKind = schema.GroupVersionResource{Version: "v1", Resource: "pods"}
)

// Connect reads what kubectl does: KUBECONFIG, or ~/.kube/config, or what a pod is given.
func Connect() (config *rest.Config, namespace string, err error) {
	files := clientcmd.NewDefaultClientConfigLoadingRules()
	files.WarnIfAllMissing = false // the error does
	all := clientcmd.NewNonInteractiveDeferredLoadingClientConfig(files, nil)
	if config, err = all.ClientConfig(); clientcmd.IsEmptyConfig(err) {
		return nil, "", errors.New("no Kubernetes cluster is configured; set KUBECONFIG or configure kubectl")
	} else if err != nil {
		return nil, "", err
	}
	config.Timeout = requestTimeout
	namespace, _, err = all.Namespace()
	return config, namespace, err
}

// An api is a cluster's API server, and a namespace there.
type api struct {
	config    *rest.Config
	namespace string
	client    dynamic.Interface
}

func connect() (*api, error) {
	config, namespace, err := Connect()
	if err != nil {
		return nil, err
	}
	config.QPS, config.WarningHandler = -1, rest.NoWarnings{} // the server has limits of its own
	client, err := dynamic.NewForConfig(config)
	return &api{config, namespace, client}, err
}

func (a *api) of(kind schema.GroupVersionResource) dynamic.ResourceInterface {
	return a.client.Resource(kind).Namespace(a.namespace)
}

//go:embed pod.yaml
var manifest string

var manifestTemplate = Manifest("pod.yaml", manifest)

// Manifest returns the template of manifests that the text is. It panics if that is none. What it pipes to json needs no
// care for quotes, as JSON is YAML.
func Manifest(name, text string) *template.Template {
	return template.Must(template.New(name).Funcs(template.FuncMap{"json": func(value any) (string, error) {
		text, err := json.Marshal(value)
		return string(text), err
	}}).Parse(text))
}

// job is that of one pod.
func (d description) job() (*unstructured.Unstructured, error) {
	var text bytes.Buffer
	if err := manifestTemplate.Execute(&text, d); err != nil {
		return nil, err
	}
	job := new(unstructured.Unstructured)
	return job, yaml.Unmarshal(text.Bytes(), &job.Object)
}

// permits returns what forbids the job's pod, which else would be an event that nobody sees.
func (a *api) permits(ctx context.Context, job *unstructured.Unstructured) error {
	template, _, _ := unstructured.NestedMap(job.Object, "spec", "template")
	pod := &unstructured.Unstructured{Object: template}
	pod.SetAPIVersion("v1")
	pod.SetKind("Pod")
	pod.SetName(job.GetName())
	_, err := a.of(podKind).Create(ctx, pod, meta.CreateOptions{DryRun: []string{meta.DryRunAll}})
	return err
}

// keep lets a job last as long as its agent is spoken to.
func (a *api) keep(ctx context.Context, job string) error {
	_, err := a.of(jobKind).Patch(ctx, job, types.MergePatchType, []byte(`{"spec": {"activeDeadlineSeconds": null}}`), meta.PatchOptions{})
	return err
}

// pods returns those with these labels.
func (a *api) pods(ctx context.Context, labels map[string]string) ([]unstructured.Unstructured, error) {
	list, err := a.of(podKind).List(ctx, meta.ListOptions{LabelSelector: selector(labels)})
	if err != nil {
		return nil, err
	}
	return list.Items, nil
}

func selector(labels map[string]string) string {
	return meta.FormatLabelSelector(meta.SetAsLabelSelector(labels))
}

// remove removes all jobs with these labels, and returns when their pods are gone.
func (a *api) remove(ctx context.Context, labels map[string]string) error {
	after := meta.DeletePropagationBackground
	for {
		err := a.of(jobKind).DeleteCollection(ctx, meta.DeleteOptions{PropagationPolicy: &after}, meta.ListOptions{LabelSelector: selector(labels)})
		if err == nil {
			var left []unstructured.Unstructured
			if left, err = a.pods(ctx, labels); err == nil && len(left) == 0 {
				return nil
			}
		}
		if refused.IsForbidden(err) {
			return err
		}
		if !concurrently.Sleep(ctx, poll) {
			return fmt.Errorf("could not remove all pods; see `kubectl get pods -n %s -l %s`: %w", a.namespace, selector(labels), errors.Join(err, ctx.Err()))
		}
	}
}

// hopeless are reasons for which a container waits that do not pass by themselves.
var hopeless = map[string]bool{"ImagePullBackOff": true, "ErrImageNeverPull": true, "InvalidImageName": true, "CreateContainerConfigError": true,
	"CreateContainerError": true, "RunContainerError": true, "CrashLoopBackOff": true}

// progressOf returns the address of a pod that runs, or what it waits for; and an error if it never will run.
func progressOf(pod unstructured.Unstructured) (address, waits string, err error) {
	waits = "the kubelet"
	conditions, _, _ := unstructured.NestedSlice(pod.Object, "status", "conditions")
	for _, condition := range conditions {
		if c, _ := condition.(map[string]any); c["type"] == "PodScheduled" && c["status"] == "False" {
			waits = fmt.Sprintf("scheduling: %v", c["message"])
		}
	}
	running := 0
	for _, kind := range []string{"initContainerStatuses", "containerStatuses"} {
		containers, _, _ := unstructured.NestedSlice(pod.Object, "status", kind)
		for _, container := range containers {
			c, _ := container.(map[string]any)
			state, _, _ := unstructured.NestedMap(c, "state")
			switch {
			case state["running"] != nil && c["name"] != "install":
				running++
			case state["waiting"] != nil:
				waiting, _ := state["waiting"].(map[string]any)
				waits = fmt.Sprintf("container %v: %v %v", c["name"], waiting["reason"], clean(waiting["message"]))
				if reason, _ := waiting["reason"].(string); hopeless[reason] {
					return "", waits, fmt.Errorf("%v for image %v: %v", reason, c["image"], clean(waiting["message"]))
				}
			case state["terminated"] != nil:
				ended, _ := state["terminated"].(map[string]any)
				if status, _ := ended["exitCode"].(int64); status != 0 || c["name"] != "install" {
					return "", waits, fmt.Errorf("container %v exited with status %d: %v", c["name"], status, clean(ended["message"]))
				}
			}
		}
	}
	address, _, _ = unstructured.NestedString(pod.Object, "status", "podIP")
	if running < 2 {
		address = ""
	}
	return address, waits, nil
}

// clean makes one line of what Kubernetes says, if it says anything.
func clean(message any) string {
	text, _ := message.(string)
	return strings.Join(strings.Fields(text), " ")
}
