package command

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/internal/campaign/bucket/gateway"
	"github.com/rashomon-io/rashomon/internal/results/campaign"
	"github.com/rashomon-io/rashomon/internal/testtier"
)

// Shards leave what they found in a bucket, go on with it on another machine, and are merged from there.
func TestShardsInABucket(t *testing.T) {
	testtier.Full(t, "runs several campaigns")
	address := gateway.Serve(t)
	rashomon := func(arguments ...string) (said string, status int) {
		c := exec.CommandContext(t.Context(), os.Args[0], append([]string{"campaign"}, arguments...)...)
		c.Env = append(os.Environ(), "RASHOMON_TEST_COMMAND=yes", "AWS_ACCESS_KEY_ID="+gateway.User, "AWS_SECRET_ACCESS_KEY="+gateway.Key)
		c.Dir = t.TempDir()
		other, err := campaign.Create(filepath.Join(c.Dir, "runs")) // each machine has had campaigns of its own
		if err != nil {
			t.Fatal(err)
		}
		other.Close()
		text, _ := c.CombinedOutput()
		if strings.Contains(string(text), gateway.Key) {
			t.Error("the credentials are printed")
		}
		return string(text), c.ProcessState.ExitCode()
	}
	shard := func(index string) string {
		said, status := rashomon("--target", "lww", "--world", "sim", "--nodes", "3", "--nemesis", "kill", "--warmup", "200ms", "--duration", "500ms", "--recovery", "200ms",
			"--seeds", "2", "--id", "release-7", "--seed", "1", "--shard", index+"/2", "--bucket", address)
		if status != 0 {
			t.Errorf("shard %s exits with %d: %s", index, status, said)
		}
		return said
	}
	shard("0")
	if said, _ := rashomon("merge", address+"/release-7"); !strings.Contains(said, "1 of 2 trials are missing.") {
		t.Errorf("of one shard, merge says %s", said)
	}
	shard("1")
	if said := shard("1"); !strings.Contains(said, "resuming release-7") {
		t.Errorf("what was done is done again: %s", said)
	}
	if said, _ := rashomon("merge", address+"/release-7"); !strings.Contains(said, "report ") || strings.Contains(said, "missing") {
		t.Errorf("of both, merge says %s", said)
	}
	if said, _ := rashomon("merge", address+"/release-7", address+"/release-8"); !strings.Contains(said, "/release-8 has no shards; the address must have the form https://HOST/BUCKET/ID") {
		t.Errorf("of two campaigns, one of which is none, merge says %s", said)
	}
}
