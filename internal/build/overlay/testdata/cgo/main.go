// Command cgo simulates a node that calls C, and prints what the simulation reports.
package main

// #include <stdio.h>
// static void escape() { puts("C code ran"); fflush(stdout); }
import "C"

import (
	"context"
	"fmt"
	"log"
	"os"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/sim"
)

func serve(cluster.Place) error {
	C.escape()
	return nil
}

func main() {
	check := func(err error) {
		if err != nil {
			log.Fatal(err)
		}
	}
	check(sim.World().Live(context.Background(), 1, os.Args[1], func(ctx context.Context, dir string, _ func(func())) {
		c, err := sim.World().Build(ctx, cluster.Spec{
			Nodes: cluster.Names(1), Logs: dir,
			Program: func(cluster.Place) cluster.Program { return cluster.Program{Main: serve} },
			Lost:    func(name, how string) { fmt.Println(name, how) },
		})
		check(err)
		check(c.Start(ctx, "n1"))
		time.Sleep(time.Second)
		check(c.Close())
	}))
}
