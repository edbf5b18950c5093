// The guest of the differential test. Each case prints what its system calls
// return. The output must not depend on scheduling, the user or the machine.
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <ifaddrs.h>
#include <limits.h>
#include <linux/futex.h>
#include <net/if.h>
#include <netdb.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <pthread.h>
#include <semaphore.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/file.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/sendfile.h>
#include <sys/shm.h>
#include <sys/signalfd.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <sys/timerfd.h>
#include <sys/uio.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

// CASE defines and registers a case.
#define CASE(name) \
	static void case_##name(void); \
	__attribute__((constructor)) static void add_##name(void) { add_case(#name, case_##name); } \
	static void case_##name(void)

// SHOW prints an expression and its value, or the name of errno if the value is -1.
#define SHOW(e) show(#e, (long)(e))
// MUST returns the value of an expression. If that is -1, it prints errno and exits with 1.
#define MUST(e) must(#e, (long)(e))
// DATA is SHOW for a call that fills buf. It also prints the bytes.
#define DATA(e) show_data(#e, (e))
#define READ(fd) show_data("read(" #fd ")", read(fd, buf, sizeof buf))
// EVENTS prints the poll events of fd. It first waits for one in mask, unless mask is 0.
#define EVENTS(fd, mask) printf("events of %s = %#x\n", #fd, events(fd, mask))
// CHILD runs statements in a new process and returns its pid.
#define CHILD(...) ({ pid_t pid_ = MUST(fork()); if (!pid_) { __VA_ARGS__; _exit(0); } pid_; })
// INTERRUPT is SHOW under a repeating SIGALRM whose handler has the given flags.
#define INTERRUPT(flags, e) (handle(SIGALRM, record, flags), tick(2), show(#e, (e)), tick(0))
#define MS(n) (&(struct timespec){(n) / 1000, (n) % 1000 * 1000000L})
#define SET(...) signal_set(&(sigset_t){0}, (int[]){__VA_ARGS__, 0})
#define ARGV(...) ((char *[]){__VA_ARGS__, NULL})

enum { PAGE = 4096, RW = PROT_READ | PROT_WRITE, LARGE = 1 << 20 };
extern char *self, buf[PATH_MAX];
extern volatile sig_atomic_t caught[NSIG];
extern volatile siginfo_t last;

void add_case(const char *name, void (*run)(void));
long show(const char *text, long value);
long must(const char *text, long value);
void show_data(const char *text, long size);
int events(int fd, int mask);
void put(int fd, const char *text);
int create(const char *path, const char *text, int mode);
void write_large(int fd);
void read_large(int fd);
void reap(pid_t pid, int options);
pthread_t start(void *(*run)(void *), void *arg);
long now(void);
void tick(int ms);
sigset_t *signal_set(sigset_t *set, const int *signals);
void handle(int sig, void (*handler)(int, siginfo_t *, void *), int flags);
void record(int sig, siginfo_t *info, void *context);
int blocked(int sig);
int pending(int sig);
int after_exec(char **args);
