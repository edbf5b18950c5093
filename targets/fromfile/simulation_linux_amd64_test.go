package fromfile

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/internal/build/overlay"
	"github.com/rashomon-io/rashomon/internal/build/rebuild"
	"github.com/rashomon-io/rashomon/internal/testtier"
)

// The steps of this file need a valid certificate, the server's own port, its data directory and a socket there.
const demandingFile = `
name: demanding
trial: {nodes: 1, rate: 30, duration: 4s, interval: 300ms}
port: 6400
ports: [tls]
failover: false
program: [redis-server, redis.conf]
files:
  redis.conf: |
    protected-mode no
    port 6400
    unixsocket {{.Data}}/socket
    tls-port {{port .Ports.tls.Listen}}
    tls-auth-clients no
    tls-cert-file {{.Dir}}/cert.pem
    tls-key-file {{.Dir}}/key.pem
prepare:
  - run: [test, "{{port .Address}} {{port .Ports.tls}}", "=", "6400 6401"]
  - run: [grep, -q, tls-port, "{{.Data}}/redis.conf"]
  - run: [redis-cli, -e, -s, "{{.Data}}/socket", ping]
  - run: [redis-cli, -e, --tls, --cacert, cert.pem, -h, "{{.IP}}", -p, "{{port .Ports.tls}}", ping]
client:
  read: {redis: [GET, "{{.Key}}"]}
  write: {redis: [SET, "{{.Key}}", "{{.Value}}"]}
`

func TestSimulatedStepsSeeWhatRealOnesDo(t *testing.T) {
	testtier.Nightly(t, "builds the command for the simulation")
	for _, program := range []string{"openssl", "redis-server"} {
		if _, err := exec.LookPath(program); err != nil {
			testtier.Missing(t, err)
		}
	}
	binary, err := overlay.Binary(t.Context(), rebuild.Command, nil)
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "t.yaml"), []byte(demandingFile), 0o600); err != nil {
		t.Fatal(err)
	}
	run := func(program, args string) []byte {
		t.Helper()
		command := exec.CommandContext(t.Context(), program, strings.Fields(args)...)
		command.Dir = dir
		output, err := command.CombinedOutput()
		if err != nil {
			t.Fatalf("%s: %v:\n%s", args, err, output)
		}
		return output
	}
	run("openssl", "req -x509 -days 1 -newkey ed25519 -nodes -subj /CN=test -keyout key.pem -out cert.pem")
	const trial = "run t.yaml --world sim --seed 1 --nemesis partition:clients --dir "
	run(binary, trial+"first")
	run(binary, trial+"second")
	run(binary, "run --replay first --dir replay")
	want := run("cat", "first/history.jsonl first/logs/n1/stderr.log")
	for _, other := range []string{"second", "replay"} {
		if !bytes.Equal(run("cat", other+"/history.jsonl "+other+"/logs/n1/stderr.log"), want) {
			t.Errorf("the run %q differs from the first", other)
		}
	}
}
