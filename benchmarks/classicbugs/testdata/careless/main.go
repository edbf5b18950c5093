// Careless is a register whose first node has the data. The other nodes forward requests, and watch the first one.
// An option adds a goroutine or a descriptor for each broken connection, a data race, or a crash after some minutes.
package main

import (
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"os"
	"sync"
	"time"
)

var (
	values   sync.Map
	requests int
	broken   []net.Conn
)

func main() {
	listen, first, node, mistake := os.Args[1], os.Args[2], os.Args[3], os.Args[4]
	var handler http.Handler = httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: first})
	if node == "n1" {
		handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { serve(w, r, mistake) })
	} else {
		go watch(first, mistake)
	}
	if mistake == "uptime" {
		time.AfterFunc(5*time.Minute, func() { panic("the uptime has overflowed") })
	}
	listener, err := net.Listen("tcp", listen)
	if err != nil {
		log.Fatal(err)
	}
	if mistake == "accepted" {
		listener = keeper{listener}
	}
	log.Fatal(http.Serve(listener, handler))
}

// A keeper never closes the connections that it accepts.
type keeper struct{ net.Listener }

func (k keeper) Accept() (net.Conn, error) {
	conn, err := k.Listener.Accept()
	broken = append(broken, conn)
	return kept{conn}, err
}

type kept struct{ net.Conn }

func (kept) Close() error { return nil }

func serve(w http.ResponseWriter, r *http.Request, mistake string) {
	if mistake == "race" {
		requests++
	}
	if r.Method == http.MethodPut {
		value, _ := io.ReadAll(r.Body)
		values.Store(r.URL.Path, value)
	} else if value, ok := values.Load(r.URL.Path); ok {
		w.Write(value.([]byte))
	} else {
		http.NotFound(w, r)
	}
}

// watch asks the first node for a sign of life, and starts over if there is none.
func watch(first, mistake string) {
	for {
		conn, err := net.Dial("tcp", first)
		if err != nil {
			time.Sleep(50 * time.Millisecond)
			continue
		}
		for err == nil {
			time.Sleep(50 * time.Millisecond)
			conn.SetDeadline(time.Now().Add(100 * time.Millisecond))
			io.WriteString(conn, "GET /alive HTTP/1.1\r\nHost: first\r\n\r\n")
			_, err = conn.Read(make([]byte, 1000))
		}
		switch mistake {
		case "goroutine":
			go func() { select {} }()
		case "descriptor":
			broken = append(broken, conn)
			continue
		case "timeout":
			go func() { <-time.After(2 * time.Minute) }()
		}
		conn.Close()
	}
}
