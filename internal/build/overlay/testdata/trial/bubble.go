package main

import (
	"crypto/rand"
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// bubble prints what differs from run to run in an ordinary bubble. In it, goroutines wait for a
// mutex whose holder sleeps, for which time would stand still.
func bubble() {
	synctest.Test(new(testing.T), func(*testing.T) {
		var mutex sync.Mutex
		var all sync.WaitGroup
		byAddress := map[*int]int{}
		for i := range 50 {
			byAddress[new(int)] = i
			all.Go(func() {
				mutex.Lock()
				defer mutex.Unlock()
				time.Sleep(time.Millisecond)
				fmt.Print(i, " ")
			})
		}
		all.Wait()
		for _, i := range byAddress {
			fmt.Print(i, " ")
		}
		fmt.Println(rand.Text(), time.Now())
	})
}
