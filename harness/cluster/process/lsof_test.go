//go:build linux || darwin

package process

import (
	"net"
	"os"
	"os/exec"
	"syscall"
	"testing"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/internal/worlds"
)

func TestProxiedConnectionIsNoBypass(t *testing.T) {
	const listing = `p10 g10 f3 n*:7001 TST=LISTEN f4 n127.0.0.1:5000->127.0.0.1:9000 TST=ESTABLISHED TQR=0
		f5 n127.0.0.1:5002->127.0.0.1:7001 TST=ESTABLISHED f6 n127.0.0.1:7001->127.0.0.1:5002 TST=ESTABLISHED
		p21 g20 f3 n*:7002 TST=LISTEN f4 n127.0.0.1:7002->127.0.0.1:5001 TST=ESTABLISHED`
	if found := bypassInListing(listing, map[int]cluster.Node{10: "n1", 20: "n2"}); found != nil {
		t.Errorf("got %v", found)
	}
}

func TestLsofShowsABypass(t *testing.T) {
	testtier.Full(t, "runs lsof")
	lsof, err := exec.LookPath("lsof")
	if err != nil {
		testtier.Missing(t, "lsof")
	}
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	groups := map[int]cluster.Node{}
	hold := func(node cluster.Node, sockets ...any) {
		holder := exec.CommandContext(t.Context(), "sleep", "60")
		holder.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
		for _, socket := range sockets {
			file, err := socket.(interface{ File() (*os.File, error) }).File()
			must(err)
			t.Cleanup(func() { file.Close() })
			holder.ExtraFiles = append(holder.ExtraFiles, file)
		}
		must(holder.Start())
		t.Cleanup(func() { _ = holder.Wait() })
		groups[holder.Process.Pid] = node
	}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	must(err)
	defer listener.Close()
	dialed, err := net.Dial("tcp", listener.Addr().String())
	must(err)
	defer dialed.Close()
	accepted, err := listener.Accept()
	must(err)
	defer accepted.Close()
	hold("n1", dialed)
	hold("n2", listener, accepted)
	want := worlds.Bypass{Link: cluster.Link{From: "n1", To: "n2"}, Address: listener.Addr().String()}
	if found := bypassByLsof(lsof, groups); found == nil || *found != want {
		t.Errorf("got %v, want %v", found, &want)
	}
}
