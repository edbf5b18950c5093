package containers_test

import (
	"bufio"
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/moby/moby/api/types/container"
	"github.com/testcontainers/testcontainers-go"
	"github.com/testcontainers/testcontainers-go/wait"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster/sim"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/nemesis"
	"github.com/rashomon-io/rashomon/rashomontest"
	"github.com/rashomon-io/rashomon/rashomontest/containers"
	"github.com/rashomon-io/rashomon/targets/images"
	"github.com/rashomon-io/rashomon/workloads"
)

// The image is healthy only if it has its hard links, groups and working directory, and if its own certificate is valid.
const demandingImage = `
COPY own.pem /own.pem
RUN chmod a+r /own.pem && ln /own.pem /link.pem && echo app:x:77:77::/:/bin/sh >>/etc/passwd && echo extra:x:78:app >>/etc/group
VOLUME /var/store
WORKDIR /var/store
USER app
HEALTHCHECK CMD test /own.pem -ef /link.pem && test "$(id -G) $(pwd -P)" = "77 78 /var/store" && \
  redis-cli -e --tls --cacert /own.pem --cert /client.pem --key /client.pem ping
ENTRYPOINT ["redis-server", "--protected-mode", "no", "--port", "0", "--tls-port", "6379", \
  "--tls-cert-file", "/own.pem", "--tls-key-file", "/own.pem", "--tls-ca-cert-file", "/client.pem"]
`

// demandingContext returns the directory of that image's Dockerfile. The workers of a hunt inherit it.
func demandingContext(t *testing.T) string {
	const variable = "DEMANDING_CONTEXT"
	if dir := os.Getenv(variable); dir != "" {
		return dir
	}
	base := "redis:7"
	if exec.CommandContext(t.Context(), "docker", "image", "inspect", base).Run() != nil {
		base = images.Equivalent(base)
	}
	dir := t.TempDir()
	t.Setenv(variable, dir)
	own, err := exec.CommandContext(t.Context(), "openssl",
		strings.Fields("req -x509 -days 1 -newkey ed25519 -nodes -subj /CN=store -addext subjectAltName=DNS:store -keyout -")...).Output()
	err = errors.Join(err,
		os.WriteFile(filepath.Join(dir, "own.pem"), own, 0o600),
		os.WriteFile(filepath.Join(dir, "Dockerfile"), []byte("FROM "+base+demandingImage), 0o600))
	if err != nil {
		t.Fatal(err)
	}
	return dir
}

// shortLivedIdentity returns a new key, and a certificate that is valid for a minute.
func shortLivedIdentity(t *testing.T) []byte {
	public, private, err := ed25519.GenerateKey(nil)
	if err != nil {
		t.Fatal(err)
	}
	template := &x509.Certificate{Subject: pkix.Name{CommonName: "client"}, NotBefore: time.Now(), NotAfter: time.Now().Add(time.Minute)}
	certificate, err := x509.CreateCertificate(rand.Reader, template, template, public, private)
	if err != nil {
		t.Fatal(err)
	}
	key, err := x509.MarshalPKCS8PrivateKey(private)
	if err != nil {
		t.Fatal(err)
	}
	return append(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certificate}), pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})...)
}

type redisClient struct {
	conn  net.Conn
	lines *bufio.Reader
}

func (c redisClient) do(words ...any) (string, error) {
	if _, err := fmt.Fprintln(c.conn, words...); err != nil {
		return "", err
	}
	line, err := c.lines.ReadString('\n')
	if strings.HasPrefix(line, "$") && line != "$-1\r\n" {
		line, err = c.lines.ReadString('\n')
	}
	return strings.TrimSpace(line), err
}

func (c redisClient) Read(_ context.Context, key string) (int64, bool, error) {
	reply, err := c.do("GET", key)
	if err != nil || reply == "$-1" {
		return 0, false, err
	}
	value, err := strconv.ParseInt(reply, 10, 64)
	return value, true, err
}

func (c redisClient) Write(_ context.Context, key string, value int64) error {
	_, err := c.do("SET", key, value)
	return err
}

func (c redisClient) Close() error { return c.conn.Close() }

func TestSimulatedImageBecomesHealthy(t *testing.T) {
	testtier.Nightly(t, "builds an image and this test for the simulation")
	dir, identity := demandingContext(t), shortLivedIdentity(t)
	pair, err := tls.X509KeyPair(identity, identity)
	if err != nil {
		t.Fatal(err)
	}
	config := &tls.Config{ServerName: "store", Certificates: []tls.Certificate{pair}, RootCAs: x509.NewCertPool()}
	if own, err := os.ReadFile(filepath.Join(dir, "own.pem")); !config.RootCAs.AppendCertsFromPEM(own) {
		t.Fatal("the image has no certificate: ", err)
	}
	for name, check := range map[string]*container.HealthConfig{"image": nil, "request": {Test: []string{"CMD-SHELL", "touch /tmp/checked"}}} {
		t.Run(name, func(t *testing.T) {
			waits := []wait.Strategy{wait.ForHealthCheck()}
			if check != nil {
				waits = append(waits, wait.ForFile("/tmp/checked"))
			}
			target, err := rashomontest.System{
				Name: "store", World: sim.World(), Port: 6379, NoFailover: true,
				Containers: containers.Nodes(func(rashomontest.Node) []testcontainers.ContainerCustomizer {
					return []testcontainers.ContainerCustomizer{
						testcontainers.WithDockerfile(testcontainers.FromDockerfile{Context: dir}),
						testcontainers.WithFiles(testcontainers.ContainerFile{Reader: strings.NewReader(string(identity)), ContainerFilePath: "/client.pem"}),
						testcontainers.WithConfigModifier(func(c *container.Config) { c.Healthcheck = check }),
						testcontainers.WithWaitStrategy(waits...),
					}
				}),
				Dial: func(ctx context.Context, address string) (rashomontest.Client, error) {
					conn, err := (&tls.Dialer{Config: config}).DialContext(ctx, "tcp", address)
					return redisClient{conn, bufio.NewReader(conn)}, err
				},
			}.Target()
			if err != nil {
				t.Fatal(err)
			}
			trial := harness.Trial{Target: target, Workload: workloads.Register{}, Nemesis: nemesis.None(), Nodes: 1, Rate: 50, Duration: time.Second, Seed: 1}
			rashomontest.Hunt(t, trial, rashomontest.HuntOptions{Seeds: 2, RepeatEvery: 1})
		})
	}
}
