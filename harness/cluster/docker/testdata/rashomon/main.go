// Command rashomon stands in for the real one in tests of package docker: the
// same roles, and a node that the tests can ask about itself.
package main

import (
	"bufio"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster/docker"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/forward/downtest"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/power/powertest"
	"github.com/rashomon-io/rashomon/targets/lww"
)

// began is as early as a reading of the clock can be, about.
var began = time.Now()

func main() {
	docker.Main()
	powertest.Main()
	downtest.Main()
	harness.NodeMain([]harness.System{{Name: "lww", Node: lww.Node}})
	if len(os.Args) > 2 && os.Args[1] == "echo" {
		serve(os.Args[2], os.Args[3], os.Args[4])
	}
	if len(os.Args) > 3 && os.Args[1] == "job" {
		work(os.Args[2], os.Args[3])
	}
	if len(os.Args) > 2 && os.Args[1] == "check" {
		check(os.Args[2])
	}
	fmt.Fprintln(os.Stderr, "no such role:", os.Args[1:])
	os.Exit(1)
}

// work is a job: it writes a file, and ends with the status.
func work(path, status string) {
	err := os.WriteFile(path, []byte("done"), 0o666)
	code, _ := strconv.Atoi(status)
	fmt.Fprintln(os.Stderr, "written:", err)
	os.Exit(code)
}

// check fails unless a node serves at the address.
func check(address string) {
	if said := ask(address, time.Second); !strings.HasPrefix(said, "pong") {
		fmt.Fprintln(os.Stderr, said)
		os.Exit(1)
	}
	os.Exit(0)
}

// serve is a node: it answers lines.
func serve(name, listen, peers string) {
	if delay, err := time.ParseDuration(os.Getenv("LISTEN_AFTER")); err == nil {
		time.Sleep(delay)
	}
	listener, err := net.Listen("tcp4", listen)
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	fmt.Println(name, "serves")
	addresses := map[string]string{}
	for peer := range strings.FieldsSeq(peers) {
		to, address, _ := strings.Cut(peer, "=")
		addresses[to] = address
	}
	for {
		conn, err := listener.Accept()
		if err != nil {
			os.Exit(1)
		}
		go func() {
			defer conn.Close()
			for lines := bufio.NewScanner(conn); lines.Scan(); {
				fmt.Fprintln(conn, answer(name, addresses, strings.Fields(lines.Text())))
			}
		}()
	}
}

func answer(name string, peers map[string]string, words []string) string {
	switch words[0] {
	case "ping":
		return "pong from " + name
	case "ask": // a peer, over the link
		return ask(peers[words[1]], time.Minute)
	case "try": // whether it answers soon
		return ask(peers[words[1]], time.Second)
	case "put": // a value, in the data directory
		return fmt.Sprint(os.WriteFile("/data/value", []byte(words[1]), 0o666))
	case "write": // a file, without syncing it
		return fmt.Sprint(os.WriteFile(words[1], []byte(words[2]), 0o666))
	case "keep": // a value there, whatever happens
		file, err := os.Create("/data/kept")
		if err == nil {
			_, err = file.WriteString(words[1])
			err = errors.Join(err, file.Sync(), file.Close())
		}
		return fmt.Sprint(err)
	case "cat":
		text, err := os.ReadFile(words[1])
		if err != nil {
			return err.Error()
		}
		return strings.TrimSpace(string(text))
	case "host":
		name, _ := os.Hostname()
		addresses, err := net.LookupHost(words[1])
		if err != nil {
			return err.Error()
		}
		return fmt.Sprintf("%s %v %d", name, addresses, os.Getpid())
	case "time":
		return fmt.Sprint(time.Now().UnixMilli(), " ", began.UnixMilli())
	case "who":
		groups, _ := os.Getgroups()
		var core syscall.Rlimit
		syscall.Getrlimit(syscall.RLIMIT_CORE, &core)
		return fmt.Sprint(os.Getuid(), os.Getgid(), groups, core)
	case "env":
		return os.Getenv(words[1])
	case "child": // that lives longer than its parent
		child := exec.Command("/proc/self/exe", "echo", name, "127.0.0.1:9999", "")
		return fmt.Sprint(child.Start())
	case "processes": // of the PID namespace
		return processes()
	case "devour": // 256 MB of memory
		return fmt.Sprint(len(slices.Repeat([]byte(name), 128<<20)))
	case "exit":
		status, _ := strconv.Atoi(words[1])
		fmt.Fprintln(os.Stderr, strings.Join(append([]string{"out of luck"}, words[2:]...), " "))
		os.Exit(status)
	}
	return "what?"
}

// ask returns what a node answers, or why it does not.
func ask(address string, timeout time.Duration) string {
	conn, err := net.DialTimeout("tcp4", address, timeout)
	if err != nil {
		return err.Error()
	}
	defer conn.Close()
	conn.SetDeadline(time.Now().Add(timeout))
	fmt.Fprintln(conn, "ping")
	line, err := bufio.NewReader(conn).ReadString('\n')
	if err != nil {
		return err.Error()
	}
	return strings.TrimSpace(line)
}

// processes are the first arguments of all.
func processes() string {
	var roles []string
	lines, _ := filepath.Glob("/proc/[0-9]*/cmdline")
	for _, path := range lines {
		line, _ := os.ReadFile(path)
		role := "zombie"
		if words := strings.Split(string(line), "\x00"); len(words) > 1 {
			role = words[1]
		}
		roles = append(roles, role)
	}
	slices.Sort(roles)
	slices.Reverse(roles)
	return strings.Join(roles, " ")
}
