// Other processes in /proc, capabilities and System V semaphores.
#include "calls.h"
#include <linux/capability.h>
#include <sys/prctl.h>
#include <sys/sem.h>

// text returns the start of a file.
static char *text(int dir, const char *name) {
	int fd = MUST(openat(dir, name, O_RDONLY));
	buf[MUST(read(fd, buf, sizeof buf - 1))] = 0;
	close(fd);
	return buf;
}

static int listed(const char *name) {
	DIR *dir = opendir("/proc");
	int count = 0;
	for (struct dirent *entry; (entry = readdir(dir));) count += !strcmp(entry->d_name, name) && entry->d_type == DT_DIR;
	return count;
}

static void *rest(void *unused) { return pause(), unused; }

CASE(proc_of_others) {
	int p[2], number, parent;
	char name[32], state;
	MUST(pipe(p));
	pid_t pid = CHILD(prctl(PR_SET_NAME, "child"); strcpy(self, "title"); put(p[1], "x"); pause());
	READ(p[0]);
	sprintf(name, "%d", pid);
	SHOW(listed(name));
	int dir = MUST(openat(open("/proc", O_RDONLY), name, O_RDONLY));
	printf("%s", text(dir, "comm"));
	puts(text(dir, "cmdline"));
	SHOW(strncmp(text(dir, "environ"), environ[0], 99));
	put(MUST(openat(dir, "fd/4", O_WRONLY)), "reopened");
	READ(p[0]);
	kill(pid, SIGKILL);
	MUST(waitid(P_PID, pid, &(siginfo_t){0}, WEXITED | WNOWAIT));
	SHOW(sscanf(text(dir, "stat"), "%d (child) %c %d", &number, &state, &parent));
	printf("%d %c %d\n", number == pid, state, parent == getpid());
	reap(pid, 0);
	SHOW(listed(name));

	pthread_t thread = start(rest, NULL);
	SHOW(pthread_setname_np(thread, "worker") ?: pthread_getname_np(thread, name, sizeof name));
	printf("%s %s", name, text(0, "/proc/self/comm"));
	SHOW(strstr(text(0, "/proc/self/status"), "Threads:\t2\n") != NULL);
	SHOW(access("/proc/1/cgroup", F_OK));
	char *uuid = strdup(text(0, "/proc/sys/kernel/random/uuid"));
	printf("%zu %c %d\n", strlen(uuid), uuid[14], !strcmp(uuid, text(0, "/proc/sys/kernel/random/uuid")));
	SHOW(strstr(text(0, "/proc/cpuinfo"), " sse4_2 ") != NULL);
	SHOW(strstr(buf, " avx ") != NULL);
}

static struct __user_cap_header_struct header;
static struct __user_cap_data_struct sets[2];

// show_sets prints only CAP_SETUID, which root has in a container too.
static void show_sets(void) {
	MUST(syscall(SYS_capget, &header, sets));
	printf("effective %d, permitted %d\n", sets[0].effective >> CAP_SETUID & 1, sets[0].permitted >> CAP_SETUID & 1);
}

CASE(capabilities) {
	SHOW(syscall(SYS_capget, &header, NULL) ?: header.version);
	show_sets();
	SHOW(prctl(PR_CAPBSET_READ, 63L));
	SHOW(prctl(PR_CAPBSET_DROP, (long)CAP_KILL));
	SHOW(prctl(PR_CAPBSET_READ, (long)CAP_KILL));
	SHOW(prctl(PR_SET_NO_NEW_PRIVS, 1L, 0L, 0L, 0L) ?: prctl(PR_GET_NO_NEW_PRIVS, 0L, 0L, 0L, 0L));
	reap(CHILD(start(rest, NULL); SHOW(seteuid(77)); show_sets(); SHOW(seteuid(0)); SHOW(setuid(77)); show_sets(); SHOW(setuid(0))), 0);
	SHOW(prctl(PR_SET_KEEPCAPS, 1L) ?: setuid(77));
	show_sets();
	SHOW(setuid(78));
	sets[0].effective = sets[0].permitted = sets[0].inheritable = 1 << CAP_SETUID;
	SHOW(syscall(SYS_capset, &header, sets));
	SHOW(prctl(PR_CAP_AMBIENT, (long)PR_CAP_AMBIENT_RAISE, (long)CAP_SETUID, 0L, 0L));
	SHOW(prctl(PR_CAP_AMBIENT, (long)PR_CAP_AMBIENT_RAISE, (long)CAP_SETGID, 0L, 0L));
	SHOW(setuid(78));
	SHOW(setgid(78));
	sets[0].permitted |= 1 << CAP_SETGID;
	SHOW(syscall(SYS_capset, &header, sets));
}

#define OPERATIONS(...) (struct sembuf[]){__VA_ARGS__}, sizeof((struct sembuf[]){__VA_ARGS__}) / sizeof(struct sembuf)

CASE(semaphore_sets) {
	struct semid_ds state;
	SHOW(semget(IPC_PRIVATE, 0, 0600));
	int id = MUST(semget(IPC_PRIVATE, 2, 0600));
	SHOW(semctl(id, 0, SETALL, (short[]){1, 0}));
	SHOW(semctl(id, 0, SETVAL, 40000));
	SHOW(semop(id, OPERATIONS({2, 1})));
	SHOW(semop(id, OPERATIONS({0, -1}, {1, -1, IPC_NOWAIT})));
	SHOW(semtimedop(id, OPERATIONS({0, 0}), MS(2)));
	INTERRUPT(SA_RESTART, semop(id, OPERATIONS({1, -1})));
	reap(CHILD(SHOW(semop(id, OPERATIONS({0, 4, SEM_UNDO}, {0, 2})))), 0);
	SHOW(semctl(id, 0, GETVAL));
	SHOW(semctl(id, 0, IPC_STAT, &state) ?: state.sem_nsems + (state.sem_otime > 0));

	pid_t pid = CHILD(SHOW(semop(id, OPERATIONS({0, 0}))); SHOW(semop(id, OPERATIONS({1, -1}))));
	while (!MUST(semctl(id, 0, GETZCNT))) usleep(1000);
	MUST(semop(id, OPERATIONS({0, -3})));
	MUST(semop(id, OPERATIONS({0, 1})));
	while (!MUST(semctl(id, 1, GETNCNT))) usleep(1000);
	MUST(semctl(id, 0, IPC_RMID));
	reap(pid, 0);
	SHOW(semctl(id, 0, GETVAL));
}
