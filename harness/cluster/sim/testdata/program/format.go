package main

import (
	"fmt"
	"math/rand/v2"
	"os"
	"time"
)

// format is an init command. It appends the file "state" to the file "formatted", and does not sync.
func format() {
	time.Sleep(time.Duration(rand.N(time.Second)))
	file := must(os.OpenFile("formatted", os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600))
	must(file.Write(must(os.ReadFile("state"))))
	fmt.Println("formatted with", rand.Uint64())
	os.Exit(0)
}

// formatted reports what format has left, and removes the file "state".
func formatted() {
	state, _ := os.ReadFile("state")
	fmt.Printf("found %q %q\n", state, must(os.ReadFile("formatted")))
	os.Remove("state")
}
