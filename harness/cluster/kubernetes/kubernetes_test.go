package kubernetes

import (
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/yaml"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

// Each reason why there can be no pods is one line.
func TestRefused(t *testing.T) {
	nowhere := t.TempDir() + "/config"
	for _, test := range []struct{ image, config, want string }{
		{want: "RASHOMON_IMAGE is not set"},
		{image: "local/rashomon:1", config: nowhere, want: "set KUBECONFIG"},
		{image: "local/rashomon:1", want: "set KUBECONFIG"},
	} {
		t.Setenv(Image, test.image)
		t.Setenv("KUBECONFIG", test.config)
		t.Setenv("HOME", t.TempDir())
		_, err := World().Build(t.Context(), cluster.Spec{
			Nodes: cluster.Names(1), Program: func(cluster.Place) cluster.Program { return cluster.Program{} }, Logs: t.TempDir(),
		})
		if err == nil || !strings.Contains(err.Error(), test.want) || strings.Contains(err.Error(), "\n") {
			t.Errorf("%v, want %q", err, test.want)
		}
	}
}

// A pod runs, waits for what is told, or never will run.
func TestProgress(t *testing.T) {
	for status, want := range map[string]string{
		`{}`: "waits for the kubelet",
		`{conditions: [{type: PodScheduled, status: "False", message: "0/1 nodes are available"}]}`:                                                                "waits for scheduling: 0/1 nodes are available",
		`{initContainerStatuses: [{name: target, image: x, state: {waiting: {reason: PodInitializing}}}]}`:                                                         "waits for container target: PodInitializing",
		`{initContainerStatuses: [{name: target, image: x, state: {waiting: {reason: ImagePullBackOff, message: "not\n found"}}}]}`:                                "ImagePullBackOff for image x: not found",
		`{initContainerStatuses: [{name: install, state: {terminated: {exitCode: 1, message: "no"}}}]}`:                                                            "container install exited with status 1: no",
		`{podIP: 10.0.0.7, initContainerStatuses: [{name: install, state: {terminated: {exitCode: 0}}}, {name: target, state: {running: {}}}]}`:                    "waits for the kubelet",
		`{podIP: 10.0.0.7, initContainerStatuses: [{name: target, state: {running: {}}}], containerStatuses: [{name: agent, state: {running: {}}}]}`:               "10.0.0.7",
		`{podIP: 10.0.0.7, initContainerStatuses: [{name: target, state: {running: {}}}], containerStatuses: [{name: agent, state: {terminated: {exitCode: 0}}}]}`: "container agent exited with status 0",
	} {
		var pod unstructured.Unstructured
		must(t, yaml.Unmarshal([]byte("{status: "+status+"}"), &pod.Object))
		got, waits, err := progressOf(pod)
		if err != nil {
			got = err.Error()
		} else if got == "" {
			got = "waits for " + waits
		}
		if !strings.HasPrefix(got, want) {
			t.Errorf("%s: %q, want %q", status, got, want)
		}
	}
}
