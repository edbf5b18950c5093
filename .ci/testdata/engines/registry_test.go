package store_test

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"net"
	"net/http"
	"os/exec"
	"path"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/testcontainers/testcontainers-go"
)

const (
	oci = "application/vnd.oci.image."
	// A set-up has a network of its own, so this port is free.
	registryAddress = "127.0.0.1:5000"
)

type blob struct {
	kind    string
	content []byte
}

func (b blob) digest() string { return fmt.Sprintf("sha256:%x", sha256.Sum256(b.content)) }

// A registry has blobs and manifests, by digest or tag.
type registry map[string]blob

// add returns the fields of the blob's descriptor.
func (r registry) add(b blob) string {
	r[b.digest()] = b
	return fmt.Sprintf(`"mediaType":%q,"digest":%q,"size":%d`, oci+b.kind, b.digest(), len(b.content))
}

// addImage adds an image with one layer for several architectures, each of which has its name in $ARCH.
func (r registry) addImage(tag string, layer blob, architectures ...string) {
	var manifests []string
	for _, arch := range architectures {
		platform := fmt.Sprintf(`"architecture":%q,"os":"linux"`, arch)
		config := fmt.Appendf(nil, `{%s,"config":{"Env":["ARCH=%s"]},"rootfs":{"type":"layers","diff_ids":[%q]}}`, platform, arch, layer.digest())
		manifest := fmt.Appendf(nil, `{"schemaVersion":2,"config":{%s},"layers":[{%s}]}`, r.add(blob{"config.v1+json", config}), r.add(layer))
		manifests = append(manifests, fmt.Sprintf(`{%s,"platform":{%s}}`, r.add(blob{"manifest.v1+json", manifest}), platform))
	}
	r[tag] = blob{"index.v1+json", fmt.Appendf(nil, `{"schemaVersion":2,"manifests":[%s]}`, strings.Join(manifests, ","))}
	r.add(r[tag])
}

func (r registry) ServeHTTP(w http.ResponseWriter, request *http.Request) {
	b := r[path.Base(request.URL.Path)]
	w.Header().Set("Content-Type", oci+b.kind)
	w.Header().Set("Docker-Content-Digest", b.digest())
	http.ServeContent(w, request, "", time.Time{}, bytes.NewReader(b.content))
}

// A trial runs the platform that it asks for although the engine also has its own, and does not disturb another pull.
func TestRegistry(t *testing.T) {
	listener, err := net.Listen("tcp", registryAddress)
	if err == nil { // Otherwise this is a trial's process, and the test's own process serves.
		startPulls(t, listener)
	}
	runAfter(t, registryAddress+"/fixture:platforms", "none", "test $ARCH = 386", testcontainers.WithImagePlatform("linux/386"))
}

// startPulls pulls the image with two platforms, and starts another pull, which lasts until the test ends.
func startPulls(t *testing.T, listener net.Listener) {
	files, err := exec.Command("tar", "-C", "/state/image", "-c", ".").Output()
	if err != nil {
		t.Fatal(err)
	}
	slow := blob{"layer.v1.tar", make([]byte, 2048)} // an empty archive
	images := registry{}
	images.addImage("platforms", blob{"layer.v1.tar", files}, runtime.GOARCH, "386")
	images.addImage("slow", slow, runtime.GOARCH)
	downloading := make(chan struct{})
	began := sync.OnceFunc(func() { close(downloading) })
	go http.Serve(listener, http.HandlerFunc(func(w http.ResponseWriter, request *http.Request) {
		if path.Base(request.URL.Path) != slow.digest() {
			images.ServeHTTP(w, request)
			return
		}
		w.Write(slow.content[:512])
		w.(http.Flusher).Flush()
		began()
		<-t.Context().Done()
		w.Write(slow.content[512:])
	}))
	docker(t, "pull", registryAddress+"/fixture:platforms")
	pulled := make(chan struct{})
	go func() {
		defer close(pulled)
		defer began()
		output, err := exec.Command("docker", "pull", registryAddress+"/fixture:slow").CombinedOutput()
		if err != nil {
			t.Errorf("the other pull failed: %v\n%s", err, output)
		}
	}()
	t.Cleanup(func() {
		<-pulled
		listener.Close()
	})
	<-downloading
}
