// Threads and futexes.
#include "calls.h"

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t cond = PTHREAD_COND_INITIALIZER;
static int turn, word, other;

pthread_t start(void *(*run)(void *), void *arg) {
	pthread_t thread;
	MUST((errno = pthread_create(&thread, NULL, run, arg)) ? -1 : 0);
	return thread;
}

static void *take_turn(void *id) {
	pthread_mutex_lock(&mutex);
	while (turn != (long)id) pthread_cond_wait(&cond, &mutex);
	printf("turn %d, own tid %d\n", turn++, gettid() != getpid());
	pthread_cond_broadcast(&cond);
	pthread_mutex_unlock(&mutex);
	return id;
}

static void *idle(void *arg) { pause(); return arg; }
static void *outlive(void *leader) { exit(7 + pthread_join((pthread_t)leader, NULL)); }

CASE(threads) {
	pthread_t t[3];
	void *result;
	for (long i = 2; i >= 0; i--) t[i] = start(take_turn, (void *)i);
	for (int i = 0; i < 3; i++) pthread_join(t[i], &result);
	SHOW(result);
	pthread_cancel(t[0] = start(idle, NULL));
	SHOW(pthread_join(t[0], &result) == 0 && result == PTHREAD_CANCELED);
	reap(CHILD(start(idle, NULL); exit(3)), 0);
	reap(CHILD(start(outlive, (void *)pthread_self()); pthread_exit(NULL)), 0);
}

#define FUTEX(op, at, val, arg, at2, val3) syscall(SYS_futex, at, FUTEX_##op##_PRIVATE, val, (long)(arg), at2, val3)
static void *waiter(void *bits) { return (void *)MUST(FUTEX(WAIT_BITSET, &word, 0, 0, NULL, bits)); }

CASE(futex_wait) {
	long begin = now();
	SHOW(FUTEX(WAIT, &word, 0, MS(5), NULL, 0));
	SHOW(now() - begin >= 5);
	SHOW(FUTEX(WAIT_BITSET, &word, 0, MS(begin + 10), NULL, ~0));
	SHOW(now() - begin >= 10);
	SHOW(FUTEX(WAIT, &word, 1, 0, NULL, 0));
	SHOW(FUTEX(WAIT_BITSET, &word, 0, 0, NULL, 0));
	INTERRUPT(0, FUTEX(WAIT, &word, 0, 0, NULL, 0));
}

CASE(futex_wake) {
	pthread_t t[4];
	for (int i = 0; i < 4; i++) t[i] = start(waiter, (void *)(1L << i));
	// Only the result of a requeue shows that a thread is in the queue.
	for (int n = 0; n < 4; usleep(500)) n += MUST(FUTEX(CMP_REQUEUE, &word, 0, 4, &other, 0));
	SHOW(FUTEX(WAKE, &word, 4, 0, NULL, 0));
	SHOW(FUTEX(CMP_REQUEUE, &other, 0, 4, &word, 1));
	SHOW(FUTEX(WAKE_BITSET, &other, 4, 0, NULL, 16 | 2));
	SHOW(FUTEX(WAKE, &other, 1, 0, NULL, 0));
	SHOW(FUTEX(WAKE_OP, &word, 1, 4, &other, FUTEX_OP(FUTEX_OP_SET, 5, FUTEX_OP_CMP_NE, 0)));
	SHOW(FUTEX(REQUEUE, &other, 0, 1, &word, 0));
	SHOW(FUTEX(WAKE_OP, &word, 1, 4, &other, FUTEX_OP(FUTEX_OP_ADD, 2, FUTEX_OP_CMP_EQ, 5)));
	SHOW(other);
	for (int i = 0; i < 4; i++) pthread_join(t[i], NULL);
}

CASE(shared_semaphores) {
	sem_t *sem = (sem_t *)MUST(mmap(NULL, PAGE, RW, MAP_SHARED | MAP_ANONYMOUS, -1, 0));
	for (int i = 0; i < 2; i++) sem_init(sem + i, 1, 0);
	SHOW(sem_timedwait(sem, MS(1)));
	pid_t pid = CHILD(for (int i = 0; i < 3; i++) { SHOW(sem_wait(sem)); sem_post(sem + 1); });
	// The parent uses the same futexes at another address.
	sem = (sem_t *)MUST(mremap(sem, 0, PAGE, MREMAP_MAYMOVE));
	for (int i = 0; i < 3; i++) { sem_post(sem); SHOW(sem_wait(sem + 1)); }
	reap(pid, 0);
}
