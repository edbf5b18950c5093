// Pipes, eventfd and the descriptor table.
#include "calls.h"

void put(int fd, const char *text) { MUST(write(fd, text, strlen(text))); }

// write_large writes a pattern in one call, and exits with 1 after a short write.
void write_large(int fd) {
	static char data[LARGE];
	for (int i = 0; i < LARGE; i++) data[i] = i % 101;
	if (MUST(write(fd, data, LARGE)) != LARGE) _exit(1);
}

// read_large reads until EOF and checks the pattern.
void read_large(int fd) {
	long total = 0, wrong = 0;
	for (long n; (n = MUST(read(fd, buf, sizeof buf)));)
		for (int i = 0; i < n; i++) wrong += buf[i] != total++ % 101;
	printf("read %ld bytes, %ld wrong\n", total, wrong);
}

CASE(pipes) {
	int p[2], total = 0, n;
	MUST(pipe2(p, O_NONBLOCK));
	READ(p[0]);
	READ(p[1]);
	SHOW(lseek(p[0], 0, SEEK_SET));
	while (total < 16 * LARGE && write(p[1], buf, PAGE) == PAGE) total += PAGE;
	SHOW(write(p[1], "x", 1));
	SHOW(ioctl(p[0], FIONREAD, &n) ?: n == total);
	EVENTS(p[1], 0);
	SHOW(read(p[0], buf, PAGE));
	close(p[0]);
	EVENTS(p[1], 0);
	reap(CHILD(put(p[1], "x")), 0);
	handle(SIGPIPE, record, 0);
	SHOW(write(p[1], "x", 1));
	SHOW(caught[SIGPIPE]);
	MUST(pipe(p));
	pid_t pid = CHILD(write_large(p[1]));
	close(p[1]);
	read_large(p[0]);
	EVENTS(p[0], 0);
	reap(pid, 0);
}

CASE(eventfd) {
	eventfd_t n;
	int fd = eventfd(2, EFD_NONBLOCK), semaphore = eventfd(0, EFD_SEMAPHORE);
	SHOW(eventfd_write(fd, 3));
	for (int i = 0; i < 2; i++) SHOW(eventfd_read(fd, &n) ?: n);
	SHOW(eventfd_write(fd, -1));
	for (int i = 0; i < 2; i++) SHOW(eventfd_write(fd, -2));
	EVENTS(fd, 0);
	pid_t pid = CHILD(eventfd_write(semaphore, 2));
	for (int i = 0; i < 2; i++) SHOW(eventfd_read(semaphore, &n) ?: n);
	reap(pid, 0);
}

CASE(dup) {
	int p[2];
	MUST(pipe2(p, O_CLOEXEC));
	SHOW(dup(p[0]));
	SHOW(dup2(p[0], p[0]));
	SHOW(dup3(p[0], p[0], 0));
	SHOW(dup2(50, p[0]));
	SHOW(dup3(p[1], 6, O_CLOEXEC));
	SHOW(fcntl(p[1], F_DUPFD, 6));
	SHOW(fcntl(p[1], F_DUPFD_CLOEXEC, 20));
	SHOW(fcntl(p[1], F_SETFD, 0));
	for (int fd = 3; fd < 9; fd++) SHOW(fcntl(fd, F_GETFD));
	reap(CHILD(SHOW(ioctl(5, FIONBIO, &(int){1}))), 0);
	SHOW(fcntl(p[0], F_GETFL));
	SHOW(dup2(p[0], p[1]));
	READ(p[0]);
	SHOW(syscall(SYS_close_range, 6, ~0U, 0));
	READ(p[0]);
	SHOW(close(20));
}
