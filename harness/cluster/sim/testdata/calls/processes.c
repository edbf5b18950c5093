// Process creation, exec, waiting and job control.
#include "calls.h"

// reap waits for a child and prints its status.
void reap(pid_t pid, int options) {
	int status;
	MUST(wait4(pid, &status, options, &(struct rusage){0}));
	printf("wait status %#x\n", status);
}

// after_exec implements "calls --exec", which prints the state that survived exec.
int after_exec(char **args) {
	while (*args) printf("argument %s\n", *args++);
	printf("CALLS=%s, main thread %d\n", getenv("CALLS") ?: "", gettid() == getpid());
	printf("SIGUSR1 blocked %d, pending %d\n", blocked(SIGUSR1), pending(SIGUSR1));
	SHOW(signal(SIGUSR1, SIG_DFL) == SIG_DFL);
	SHOW(signal(SIGUSR2, SIG_DFL) == SIG_IGN);
	for (int fd = 3; fd < 6; fd++) SHOW(fcntl(fd, F_GETFD));
	return 9;
}

CASE(fork_wait) {
	int p[2], parent = getpid();
	siginfo_t info;
	MUST(pipe(p));
	pid_t pid = CHILD(READ(p[0]); SHOW(getppid() == parent); _exit(5));
	SHOW(waitpid(pid, NULL, WNOHANG));
	INTERRUPT(0, wait(NULL));
	put(p[1], "go");
	SHOW(waitid(P_PID, pid, &info, WEXITED | WNOWAIT));
	printf("code %d, status %d, child %d\n", info.si_code, info.si_status, info.si_pid == pid);
	SHOW(kill(pid, 0));
	reap(-1, 0);
	SHOW(kill(pid, 0));
	signal(SIGCHLD, SIG_IGN);
	CHILD(_exit(1));
	SHOW(wait(NULL));
}

CASE(vfork_spawn) {
	static volatile int shared;
	pid_t pid = vfork();
	if (!pid) { usleep(1000); shared = 1; _exit(4); }
	SHOW(shared);
	reap(pid, 0);
	posix_spawn_file_actions_t actions;
	posix_spawn_file_actions_init(&actions);
	posix_spawn_file_actions_adddup2(&actions, 1, 5);
	if (!posix_spawn(&pid, self, &actions, NULL, ARGV(self, "--exec"), ARGV("CALLS=spawn"))) reap(pid, 0);
	SHOW(posix_spawn(&pid, "missing", NULL, NULL, ARGV("missing"), environ) == ENOENT);
	SHOW(system("echo shell | { read x; echo $x $(echo nested); exit 2; }"));
}

static void *exec_self(void *arg) { return (void *)MUST(execve(self, ARGV(self, "--exec", arg), ARGV("CALLS=exec"))); }

CASE(exec) {
	MUST(eventfd(0, EFD_CLOEXEC));
	MUST(eventfd(0, 0));
	handle(SIGUSR1, record, 0);
	signal(SIGUSR2, SIG_IGN);
	sigprocmask(SIG_BLOCK, SET(SIGUSR1), NULL);
	reap(CHILD(raise(SIGUSR1); exec_self("first thread")), 0);
	reap(CHILD(start(exec_self, "second thread"); pause()), 0);
}

CASE(exec_scripts) {
	MUST(symlink(self, "interpreter"));
	close(create("script", "#!./interpreter --exec\n", 0755));
	reap(CHILD(MUST(execve("./script", ARGV("unused", "a b"), ARGV("CALLS=script")))), 0);
	close(create("plain", "#!/bin/sh\n", 0644));
	close(create("text", "not a program\n", 0755));
	close(create("broken", "#!./missing\n", 0755));
	for (char **path = ARGV("missing", "plain", "text", "broken", ".", "text/x"); *path; path++)
		show(*path, execv(*path, ARGV(*path)));
}

CASE(groups_sessions) {
	pid_t a = CHILD(pause()), b = CHILD(pause());
	SHOW(getpgid(a) == getpgrp() && getsid(a) == getsid(0));
	SHOW(setpgid(a, a));
	SHOW(setpgid(b, a));
	SHOW(waitpid(0, NULL, WNOHANG));
	MUST(kill(-a, SIGTERM));
	for (int i = 0; i < 2; i++) reap(-a, 0);
	reap(CHILD(SHOW(setsid() == getpid()); SHOW(getpgrp() == getsid(0)); SHOW(setsid()); SHOW(setpgid(0, 0))), 0);
}

CASE(stop_continue) {
	siginfo_t info;
	sigprocmask(SIG_BLOCK, SET(SIGCHLD), NULL);
	pid_t pid = CHILD(pause());
	for (int *sig = (int[]){SIGSTOP, SIGCONT, SIGSTOP, SIGKILL, 0}; *sig; sig++) {
		kill(pid, *sig);
		SHOW(sigwaitinfo(SET(SIGCHLD), &info));
		printf("code %d, status %d, child %d\n", info.si_code, info.si_status, info.si_pid == pid);
		reap(pid, WUNTRACED | WCONTINUED);
	}
}
