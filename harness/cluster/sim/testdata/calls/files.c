// Files, locks, /proc and resource limits.
#include "calls.h"

// create writes a new file and returns a descriptor at offset 0.
int create(const char *path, const char *text, int mode) {
	int fd = MUST(open(path, O_RDWR | O_CREAT | O_EXCL, mode));
	MUST(pwrite(fd, text, strlen(text), 0));
	return fd;
}

CASE(files) {
	int fd = create("f", "0123456789", 0600), p[2];
	struct iovec out[] = {{"ab", 2}, {"", 0}, {"cde", 3}}, in[] = {{buf + 2, 3}, {buf, 2}};
	struct stat st;
	MUST(pipe(p));
	SHOW(writev(p[1], out, 3));
	DATA(preadv(p[0], in, 2, 0));
	DATA(readv(p[0], in, 2));
	MUST(mkdir("dir", 0700));
	umask(027);
	reap(CHILD(SHOW(writev(fd, out, 3)); SHOW(chdir("dir")); create("g", "", 0666); SHOW(umask(0))), 0);
	DATA(preadv(fd, in, 2, 3));
	DATA(readv(fd, in, 2));
	SHOW(stat("dir/g", &st) ?: (st.st_mode & 0777) == 0640);
	SHOW(umask(0));
	SHOW(fchdir(open("dir", O_DIRECTORY)));
	reap(CHILD(puts(basename(getcwd(buf, sizeof buf)))), 0);
}

#define RANGE(start, length) (&(struct flock){F_WRLCK, SEEK_SET, start, length})

CASE(locks) {
	int fd = create("f", "", 0600), second = open("f", O_RDWR), p[2];
	struct flock *lock = RANGE(0, 0);
	MUST(pipe(p));
	SHOW(fcntl(fd, F_SETLK, RANGE(0, 10)));
	SHOW(flock(fd, LOCK_EX));
	pid_t pid = CHILD(
		SHOW(fcntl(fd, F_GETLK, lock) ?: lock->l_pid == getppid() && lock->l_len == 10);
		SHOW(fcntl(fd, F_SETLK, RANGE(9, 2)));
		SHOW(fcntl(fd, F_SETLK, RANGE(10, 2)));
		SHOW(flock(fd, LOCK_EX | LOCK_NB));
		SHOW(flock(second, LOCK_SH | LOCK_NB));
		INTERRUPT(0, fcntl(fd, F_SETLKW, RANGE(0, 1)));
		put(p[1], "x");
		SHOW(fcntl(fd, F_SETLKW, RANGE(0, 1)));
		MUST(flock(fd, LOCK_UN)));
	MUST(read(p[0], buf, 1));
	close(dup(fd)); // Closing any descriptor of the file releases the process's record locks.
	SHOW(flock(second, LOCK_EX));
	reap(pid, 0);
	SHOW(fcntl(fd, F_SETLK, RANGE(0, 0)));
}

CASE(proc_self) {
	int p[2];
	SHOW(readlink("/proc/self/exe", buf, sizeof buf - 1) > 0 && !strcmp(buf, realpath(self, NULL)));
	MUST(dup2(create("f", "contents", 0600), 10));
	puts(basename(realpath("/proc/self/fd/10", buf) ?: "unresolved"));
	READ(10);
	READ(open("/dev/fd/10", O_RDONLY));
	MUST(pipe(p));
	MUST(dup2(p[0], 11));
	put(p[1], "piped");
	READ(open("/dev/fd/11", O_RDONLY));
	SHOW(open("/dev/fd/50", O_RDONLY));
	struct dirent **entries;
	for (int i = 0, n = MUST(scandir("/proc/self/fd", &entries, NULL, versionsort)); i < n; i++)
		if (atoi(entries[i]->d_name) < 64) puts(entries[i]->d_name);
}

CASE(stack_limits) {
	pthread_attr_t attr;
	struct rlimit limit;
	void *base;
	size_t size;
	if (SHOW(pthread_getattr_np(pthread_self(), &attr))) return;
	pthread_attr_getstack(&attr, &base, &size);
	SHOW((size_t)&attr - (size_t)base < size);
	SHOW(getrlimit(RLIMIT_STACK, &limit) ?: size <= limit.rlim_cur);
	SHOW(setrlimit(RLIMIT_NOFILE, &(struct rlimit){65, 64}));
	SHOW(setrlimit(RLIMIT_NOFILE, &(struct rlimit){5, 64}));
	reap(CHILD(SHOW(prlimit(getpid(), RLIMIT_NOFILE, NULL, &limit) ?: limit.rlim_cur)), 0);
	for (int i = 0; i < 3; i++) SHOW(dup(1));
	SHOW(dup2(1, 5));
}
