// Command depot is a store of records, with its load and its check. The node n1 has the data.
//
//	depot node NAME ADDRESS FIRST BEHAVIOR    a node, in its data directory; FIRST is the address of n1
//	depot load                                adds a record, and notes it if that is acknowledged
//	depot check                               takes all records out, and fails unless each noted one was there once
package main

import (
	"io"
	"log"
	"net/http"
	"os"
	"slices"
	"strings"
	"time"
)

const notes = "acknowledged"

var client = http.Client{Timeout: time.Second, Transport: &http.Transport{DisableKeepAlives: true}}

func main() {
	address, record := os.Getenv("RASHOMON_ADDRESS"), os.Getenv("RASHOMON_RUN")
	switch os.Args[1] {
	case "node":
		n := node{name: os.Args[2], first: os.Args[4], behavior: strings.Split(os.Args[5], "+")}
		n.run(os.Args[3])
	case "load":
		_, err := post(address, "/add/"+record)
		must(err)
		appendTo(notes, record)
	case "check":
		text, err := post(address, "/drain")
		must(err)
		found := strings.Fields(text)
		for _, record := range linesOf(notes) {
			if i := slices.Index(found, record); i < 0 || slices.Contains(found[i+1:], record) {
				log.Fatalf("record %s is missing or repeated", record)
			}
		}
		must(os.Remove(notes))
	}
}

type refusal string

func (r refusal) Error() string { return string(r) }

func post(address, path string) (string, error) {
	response, err := client.Post("http://"+address+path, "", nil)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err == nil && response.StatusCode != http.StatusOK {
		err = refusal(response.Status)
	}
	return string(body), err
}

func appendTo(name, line string) {
	file, err := os.OpenFile(name, os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o644)
	must(err)
	_, err = file.WriteString(line + "\n")
	must(err)
	must(file.Close())
}

func linesOf(name string) []string {
	text, err := os.ReadFile(name)
	if !os.IsNotExist(err) {
		must(err)
	}
	return strings.Fields(string(text))
}

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
