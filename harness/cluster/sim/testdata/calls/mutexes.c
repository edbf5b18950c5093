// Robust and priority-inheriting mutexes, spin locks, coarse clocks and frequent calls.
#include "calls.h"

static pthread_mutex_t *shared_mutex(int robust, int protocol) {
	pthread_mutex_t *mutex = (void *)MUST(mmap(NULL, PAGE, RW, MAP_SHARED | MAP_ANONYMOUS, -1, 0));
	pthread_mutexattr_t options;
	pthread_mutexattr_init(&options);
	pthread_mutexattr_setpshared(&options, PTHREAD_PROCESS_SHARED);
	pthread_mutexattr_setrobust(&options, robust);
	pthread_mutexattr_setprotocol(&options, protocol);
	SHOW(pthread_mutex_init(mutex, &options));
	return mutex;
}

static void *lock_and_end(void *mutex) { return (void *)(long)pthread_mutex_lock(mutex); }

static void recover(pthread_mutex_t *mutex) {
	SHOW(pthread_mutex_lock(mutex) == EOWNERDEAD);
	SHOW(pthread_mutex_consistent(mutex));
	SHOW(pthread_mutex_unlock(mutex));
}

CASE(robust_mutexes) {
	int locked[2];
	MUST(pipe(locked));
	for (int protocol = PTHREAD_PRIO_NONE; protocol <= PTHREAD_PRIO_INHERIT; protocol++) {
		pthread_mutex_t *mutex = shared_mutex(PTHREAD_MUTEX_ROBUST, protocol);
		pthread_join(start(lock_and_end, mutex), NULL);
		recover(mutex);
		reap(CHILD(pthread_mutex_lock(mutex)), 0);
		recover(mutex);
		reap(CHILD(pthread_mutex_lock(mutex); execlp("true", "true", NULL)), 0);
		recover(mutex);
		pid_t pid = CHILD(pthread_mutex_lock(mutex); put(locked[1], "x"); usleep(5000); raise(SIGKILL));
		READ(locked[0]);
		recover(mutex);
		reap(pid, 0);
	}
	void *head;
	size_t size;
	SHOW(syscall(SYS_get_robust_list, 0, &head, &size));
	SHOW(head ? size : 0);
	SHOW(syscall(SYS_set_robust_list, head, 1));
}

CASE(inheriting_mutexes) {
	pthread_mutex_t *mutex = shared_mutex(PTHREAD_MUTEX_STALLED, PTHREAD_PRIO_INHERIT);
	SHOW(pthread_mutex_lock(mutex));
	reap(CHILD(SHOW(pthread_mutex_trylock(mutex)); SHOW(pthread_mutex_timedlock(mutex, MS(1)))), 0);
	pid_t pid = CHILD(INTERRUPT(0, pthread_mutex_lock(mutex)); SHOW(pthread_mutex_unlock(mutex)));
	usleep(20000);
	puts("unlocking");
	pthread_mutex_unlock(mutex);
	reap(pid, 0);
	int word = 0;
	SHOW(syscall(SYS_futex, &word, FUTEX_UNLOCK_PI));
	SHOW(syscall(SYS_futex, &word, FUTEX_TRYLOCK_PI));
	SHOW(syscall(SYS_futex, &word, FUTEX_LOCK_PI, 0, NULL));
	SHOW(word == gettid());
}

static void *spin(void *lock) { return (void *)SHOW(pthread_spin_lock(lock)); }

CASE(spin_lock) {
	pthread_spinlock_t lock;
	pthread_spin_init(&lock, 0);
	pthread_spin_lock(&lock);
	pthread_t thread = start(spin, (void *)&lock);
	usleep(20000);
	puts("unlocking");
	pthread_spin_unlock(&lock);
	pthread_join(thread, NULL);
}

CASE(coarse_clocks) {
	for (int id = CLOCK_REALTIME_COARSE; id <= CLOCK_MONOTONIC_COARSE; id++) {
		struct timespec a, b;
		int ties = 0;
		for (int i = 0; i < 100; i++) {
			clock_gettime(id, &a);
			syscall(SYS_clock_gettime, id, &b);
			ties += a.tv_nsec == b.tv_nsec;
		}
		SHOW(ties > 0);
		clock_getres(id, &a);
		SHOW(a.tv_nsec >= 1000000);
	}
}

// The simulation answers frequent calls inside the process.
static int woken;

static void *repeat_trivial_calls(void *unused) {
	int tid = syscall(SYS_set_tid_address, NULL), wrong = 0;
	for (int i = 0; i < 200; i++) wrong += gettid() != tid;
	for (int i = 0; i < 200; i++) wrong += syscall(SYS_gettid) != tid;
	for (int i = 0; i < 200; i++) wrong += getpid() != getpgrp();
	for (int i = 0; i < 200; i++) wrong += syscall(SYS_futex, &tid, FUTEX_WAKE_PRIVATE, 1);
	SHOW(wrong);
	if (tid != getpid()) exit(syscall(SYS_futex, &woken, FUTEX_WAIT_PRIVATE, 0, NULL));
	return NULL;
}

static void *wake_until_exit(void *unused) {
	for (;; usleep(1000)) syscall(SYS_futex, &woken, FUTEX_WAKE_PRIVATE, 1);
}

CASE(frequent_calls) {
	reap(CHILD(
		setpgid(0, 0);
		repeat_trivial_calls(NULL);
		reap(CHILD(setpgid(0, 0); repeat_trivial_calls(NULL)), 0);
		start(repeat_trivial_calls, NULL);
		wake_until_exit(NULL)), 0);
}
