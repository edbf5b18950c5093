// This program is the node in the tests of C code. Its first argument selects what it does.
package main

/*
#include <fcntl.h>
#include <pthread.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

extern int slowDouble(int);

static int callBack(int n) { volatile int kept[64] = {n}; return slowDouble(n) + kept[0]; }

static void observe(void) {
	struct timespec wall, coarse;
	struct timeval day;
	uint64_t random;
	clock_gettime(CLOCK_REALTIME, &wall);
	clock_gettime(CLOCK_REALTIME_COARSE, &coarse);
	gettimeofday(&day, NULL);
	getrandom(&random, sizeof random, 0);
	printf("clocks %ld %ld %ld %ld\n", wall.tv_sec, coarse.tv_sec, day.tv_sec, time(NULL));
	printf("values %lx %p %p %d\n", random, malloc(10), malloc(1 << 20), getpid());
	for (long began = day.tv_usec; day.tv_usec - began < 50000;) gettimeofday(&day, NULL);
	fflush(stdout);
}

static void append(void) {
	char old[16] = {0};
	int fd = open("log", O_RDWR | O_CREAT | O_APPEND, 0600);
	read(fd, old, sizeof old - 1);
	fprintf(stderr, "found \"%s\"\n", old);
	write(fd, "s", 1);
	fsync(fd);
	write(fd, "u", 1);
}

static void *nothing(void *unused) { return unused; }
static void startThread(void) { pthread_t thread; pthread_create(&thread, NULL, nothing, NULL); }
static void readForever(void) { int ends[2]; char b; pipe(ends); read(ends[0], &b, 1); }
static void *rest(void *unused) { pause(); return unused; }
__attribute__((constructor)) static void construct(int argc, char **argv) {
	pthread_t thread;
	if (argc > 1 && strcmp(argv[1], "constructor") == 0) pthread_create(&thread, NULL, rest, NULL);
}
static void giveUp(void) { abort(); }
*/
import "C"

import (
	"fmt"
	"os"
	"sync"
	"time"
)

func main() {
	switch os.Args[1] {
	case "compute":
		var calls sync.WaitGroup
		results := make([]int, 4)
		for i := range results {
			calls.Go(func() { results[i] = int(C.callBack(C.int(i))) })
		}
		calls.Wait()
		fmt.Println("results", results)
	case "observe":
		C.observe()
	case "durable":
		C.append()
	case "thread":
		C.startThread()
	case "wait":
		C.readForever()
	case "abort":
		C.giveUp()
	}
	fmt.Println("done")
	time.Sleep(time.Hour)
}
