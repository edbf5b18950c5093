// Clocks and timers.
#include "calls.h"

// now returns the monotonic time in milliseconds.
long now(void) {
	struct timespec t;
	clock_gettime(CLOCK_MONOTONIC, &t);
	return t.tv_sec * 1000 + t.tv_nsec / 1000000;
}

// tick starts a repeating SIGALRM, or stops it if ms is 0.
void tick(int ms) { MUST(setitimer(ITIMER_REAL, &(struct itimerval){{0, ms * 1000}, {0, ms * 1000}}, NULL)); }

CASE(timers) {
	struct itimerval value;
	SHOW(alarm(100));
	reap(CHILD(SHOW(alarm(0)); tick(1); pause()), 0);
	SHOW(getitimer(ITIMER_REAL, &value) == 0 && value.it_value.tv_sec > 0);
	SHOW(alarm(0) > 0);
	timer_t timer;
	siginfo_t info;
	struct itimerspec spec = {*MS(2), *MS(2)};
	sigprocmask(SIG_BLOCK, SET(SIGUSR1), NULL);
	MUST(timer_create(CLOCK_MONOTONIC, &(struct sigevent){.sigev_value = {7}, .sigev_signo = SIGUSR1}, &timer));
	SHOW(timer_settime(timer, 0, &spec, NULL));
	SHOW(clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, MS(now() + 10), NULL));
	SHOW(sigwaitinfo(SET(SIGUSR1), &info));
	printf("code %d, value %d, overrun %d\n", info.si_code, info.si_int, timer_getoverrun(timer) > 0);
	SHOW(timer_gettime(timer, &spec) ?: spec.it_interval.tv_nsec);
	for (int i = 0; i < 2; i++) SHOW(timer_delete(timer));
}

CASE(timerfd) {
	int fd = MUST(timerfd_create(CLOCK_MONOTONIC, 0));
	long count, begin = now();
	struct itimerspec old;
	MUST(timerfd_settime(fd, 0, &(struct itimerspec){.it_value = *MS(5)}, NULL));
	SHOW(read(fd, &count, 8) == 8 && count == 1 && now() - begin >= 5);
	MUST(timerfd_settime(fd, TFD_TIMER_ABSTIME, &(struct itimerspec){*MS(1), *MS(begin + 1)}, NULL));
	SHOW(read(fd, &count, 8) == 8 && count >= 4);
	EVENTS(fd, POLLIN);
	SHOW(read(fd, &count, 4));
	SHOW(timerfd_settime(fd, 0, &(struct itimerspec){0}, &old) ?: old.it_interval.tv_nsec);
	EVENTS(fd, 0);
}
