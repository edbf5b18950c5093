// A program for the tests of threads, clocks and memory. Its arguments select a behavior.
#define _GNU_SOURCE
#include <pthread.h>
#include <semaphore.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/timerfd.h>
#include <time.h>
#include <unistd.h>

static const char *kind, *variant;
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static atomic_int taken;
static volatile int counter;
static unsigned order;

static void lock(void) {
	if (!strcmp(kind, "mutex")) pthread_mutex_lock(&mutex);
	else while (atomic_exchange(&taken, 1));
}

static void unlock(void) {
	if (!strcmp(kind, "mutex")) pthread_mutex_unlock(&mutex);
	else atomic_store(&taken, 0);
}

enum { THREADS = 3, ROUNDS = 200 };

// The variant "gap" releases the lock between reading and writing the counter.
static void *increment(void *id) {
	for (int i = 0; i < ROUNDS; i++, usleep(3000)) {
		lock();
		int seen = counter;
		if (!strcmp(variant, "gap")) {
			unlock();
			lock();
		}
		counter = seen + 1;
		order = order * 31 + (long)id;
		unlock();
	}
	return NULL;
}

static void count(void) {
	pthread_t all[THREADS];
	for (long i = 0; i < THREADS; i++) pthread_create(&all[i], NULL, increment, (void *)i);
	for (int i = 0; i < THREADS; i++) pthread_join(all[i], NULL);
	printf("lost %d in order %u\n", THREADS * ROUNDS - counter, order);
}

static double seconds(void) {
	struct timespec now;
	clock_gettime(CLOCK_MONOTONIC, &now);
	return now.tv_sec + now.tv_nsec / 1e9;
}

// wait_for_wall waits until the wall clock has advanced by 5 s, and prints how long that took.
static void wait_for_wall(void) {
	struct itimerspec due = {0};
	double began = seconds();
	clock_gettime(CLOCK_REALTIME, &due.it_value);
	due.it_value.tv_sec += 5;
	if (!strcmp(variant, "sleep")) {
		clock_nanosleep(CLOCK_REALTIME, TIMER_ABSTIME, &due.it_value, NULL);
	} else if (!strcmp(variant, "futex")) {
		sem_t never;
		sem_init(&never, 0, 0);
		sem_timedwait(&never, &due.it_value);
	} else if (!strcmp(variant, "timer")) {
		int fd = timerfd_create(CLOCK_REALTIME, 0);
		timerfd_settime(fd, TFD_TIMER_ABSTIME, &due, NULL);
		read(fd, &(long){0}, 8);
	} else {
		clock_nanosleep(CLOCK_REALTIME, 0, &(struct timespec){5}, NULL);
	}
	printf("waited %.0f s\n", seconds() - began);
}

// allocate starts eight children with 16 MiB each, which they share unless the variant is "private".
static void allocate(void) {
	enum { SIZE = 16 << 20 };
	static char *volatile memory;
	memory = memset(malloc(SIZE), 1, SIZE);
	for (int i = 0; i < 8; i++) {
		if (fork()) continue;
		if (!strcmp(variant, "private")) memset(memory, 2, SIZE);
		for (;;) sleep(1);
	}
}

int main(int argc, char **argv) {
	setvbuf(stdout, NULL, _IOLBF, 0);
	kind = argv[1];
	variant = argv[2];
	if (!strcmp(kind, "wall")) wait_for_wall();
	else if (!strcmp(kind, "memory")) allocate();
	else count();
	pause();
}
