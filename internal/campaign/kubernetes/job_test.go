package kubernetes

import (
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/yaml"
)

// Kubernetes gives each pod the arguments as they are, but for its index.
func TestArguments(t *testing.T) {
	j := Job{Name: "release-7", Image: "registry.example.com/rashomon:1", Claim: "results", CPU: "1", Memory: "2Gi", Shards: 20, Usage: 254,
		Arguments: []string{`--nemesis=kill@log:"commit$"`, "--weight=$(HOME)=2", "--shard=" + Index + "/20"}}
	if err := j.Validate(); err != nil {
		t.Fatal(err)
	}
	var text strings.Builder
	if err := j.Print(&text); err != nil {
		t.Fatal(err)
	}
	_, manifest, _ := strings.Cut(text.String(), "\n---\n")
	var job unstructured.Unstructured
	if err := yaml.Unmarshal([]byte(manifest), &job.Object); err != nil {
		t.Fatalf("%v\n%s", err, manifest)
	}
	containers, _, _ := unstructured.NestedSlice(job.Object, "spec", "template", "spec", "containers")
	arguments, _, err := unstructured.NestedStringSlice(containers[0].(map[string]any), "args")
	want := `--nemesis=kill@log:"commit$$" --weight=$$(HOME)=2 --shard=$(SHARD)/20`
	if got := strings.Join(arguments, " "); err != nil || got != want {
		t.Errorf("%v\n%s\nwant\n%s", err, got, want)
	}
}

// Results go to a claim, or to a bucket with the credentials of a Secret.
func TestResults(t *testing.T) {
	for _, test := range []struct {
		job                  Job
		volume, secret, want string
	}{
		{job: Job{Claim: "results"}, volume: "persistentVolumeClaim"},
		{job: Job{Bucket: "https://s3.example.com/results", Secret: "store"}, volume: "emptyDir", secret: "store"},
		{job: Job{Bucket: "https://s3.example.com/results"}, want: "a Secret with its credentials"},
		{job: Job{Bucket: "https://s3.example.com/results", Secret: "store", Claim: "results"}, want: "either"},
		{want: "either"},
	} {
		j := test.job
		j.Name, j.Image, j.CPU, j.Memory = "release-7", "registry.example.com/rashomon:1", "1", "2Gi"
		if err := j.Validate(); err != nil || test.want != "" {
			if err == nil || !strings.Contains(err.Error(), test.want) {
				t.Errorf("%+v: %v, want %q", test.job, err, test.want)
			}
			continue
		}
		var text strings.Builder
		if err := j.Print(&text); err != nil {
			t.Fatal(err)
		}
		_, manifest, _ := strings.Cut(text.String(), "\n---\n")
		var job unstructured.Unstructured
		if err := yaml.Unmarshal([]byte(manifest), &job.Object); err != nil {
			t.Fatalf("%v\n%s", err, manifest)
		}
		pod := []string{"spec", "template", "spec"}
		volumes, _, _ := unstructured.NestedSlice(job.Object, append(pod, "volumes")...)
		containers, _, _ := unstructured.NestedSlice(job.Object, append(pod, "containers")...)
		if _, found := volumes[0].(map[string]any)[test.volume]; !found {
			t.Errorf("%+v: the volume is %v", test.job, volumes[0])
		}
		sources, _, _ := unstructured.NestedSlice(containers[0].(map[string]any), "envFrom")
		secret := ""
		for _, source := range sources {
			secret, _, _ = unstructured.NestedString(source.(map[string]any), "secretRef", "name")
		}
		if secret != test.secret {
			t.Errorf("%+v: the environment is of the Secret %q", test.job, secret)
		}
	}
}

func TestStatus(t *testing.T) {
	for text, want := range map[string]string{
		`{status: {active: 2}}`: "",
		`{status: {conditions: [{type: SuccessCriteriaMet, status: "True"}, {type: Complete, status: "True"}]}}`:                  "ended",
		`{metadata: {name: x}, status: {conditions: [{type: Failed, status: "True", reason: PodFailurePolicy, message: usage}]}}`: "job x failed: PodFailurePolicy: usage",
	} {
		var job unstructured.Unstructured
		if err := yaml.Unmarshal([]byte(text), &job.Object); err != nil {
			t.Fatal(err)
		}
		got := ""
		if s := statusOf(&job); s.failed != nil {
			got = s.failed.Error()
		} else if s.ended {
			got = "ended"
		}
		if got != want {
			t.Errorf("%s: %q, want %q", text, got, want)
		}
	}
}
