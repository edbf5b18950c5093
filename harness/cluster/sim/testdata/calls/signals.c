// Signal masks, handlers and interrupted calls.
#include "calls.h"

volatile sig_atomic_t caught[NSIG];
volatile siginfo_t last;
static volatile int masked, stack_flags;
static int wake[2];

sigset_t *signal_set(sigset_t *set, const int *signals) {
	while (*signals) sigaddset(set, *signals++);
	return set;
}

void handle(int sig, void (*handler)(int, siginfo_t *, void *), int flags) {
	MUST(sigaction(sig, &(struct sigaction){.sa_sigaction = handler, .sa_flags = SA_SIGINFO | flags}, NULL));
}

int blocked(int sig) { sigset_t set; sigprocmask(SIG_BLOCK, NULL, &set); return sigismember(&set, sig); }
int pending(int sig) { sigset_t set; sigpending(&set); return sigismember(&set, sig); }

// record is a handler that counts signals in caught and saves their details in last.
void record(int sig, siginfo_t *info, void *context) {
	caught[sig]++;
	last = *info;
	masked = blocked(sig);
}

static void *suspend(void *arg) { return (void *)SHOW(sigsuspend(SET(0))); }

CASE(signal_masks) {
	for (int *sig = (int[]){SIGUSR1, SIGRTMIN, 0}; *sig; sig++) {
		handle(*sig, record, 0);
		sigprocmask(SIG_BLOCK, SET(*sig), NULL);
		for (int i = 1; i <= 3; i++) sigqueue(getpid(), *sig, (union sigval){i});
		SHOW(pending(*sig));
		reap(CHILD(SHOW(pending(*sig)); SHOW(blocked(*sig))), 0);
		sigprocmask(SIG_UNBLOCK, SET(*sig), NULL);
		printf("caught %d, code %d, value %d\n", caught[*sig], last.si_code, last.si_int);
	}
	sigprocmask(SIG_BLOCK, SET(SIGUSR1, SIGKILL), NULL);
	SHOW(blocked(SIGKILL));
	for (int directed = 0; directed < 2; directed++) {
		pthread_t thread = start(suspend, NULL);
		MUST(directed ? pthread_kill(thread, SIGUSR1) : kill(getpid(), SIGUSR1));
		pthread_join(thread, NULL);
		printf("code %d, own pid %d\n", last.si_code, last.si_pid == getpid());
	}
	raise(SIGUSR1);
	signal(SIGUSR1, SIG_IGN);
	SHOW(pending(SIGUSR1));
}

static void wake_third(int sig, siginfo_t *info, void *context) { if (++caught[sig] == 3) put(wake[1], "restarted"); }

CASE(signal_flags) {
	SHOW(signal(SIGKILL, SIG_IGN));
	for (int *flags = (int[]){SA_RESTART, SA_NODEFER, SA_RESETHAND, 0}; *flags; flags++) {
		handle(SIGUSR1, record, *flags);
		raise(SIGUSR1);
		printf("flags %#x: masked %d, reset %d\n", *flags, masked, signal(SIGUSR1, SIG_DFL) == SIG_DFL);
	}
	MUST(pipe(wake));
	handle(SIGALRM, wake_third, SA_RESTART);
	tick(2);
	READ(wake[0]);
	INTERRUPT(0, read(wake[0], buf, 1));
	INTERRUPT(SA_RESTART, poll(NULL, 0, -1));
	struct timespec left = {0};
	INTERRUPT(SA_RESTART, nanosleep(MS(100500), &left));
	SHOW(left.tv_sec > 0 && left.tv_sec <= 100);
}

// edit_context resumes at the address in rdx with 42 in rax, and overwrites floating-point state.
static void edit_context(int sig, siginfo_t *info, void *context) {
	greg_t *regs = ((ucontext_t *)context)->uc_mcontext.gregs;
	stack_t stack;
	sigaltstack(NULL, &stack);
	stack_flags = stack.ss_flags;
	last = *info;
	regs[REG_RIP] = regs[REG_RDX];
	regs[REG_RAX] = 42;
	sigaddset(&((ucontext_t *)context)->uc_sigmask, SIGUSR2);
	__builtin_ia32_ldmxcsr(0x3f80);
	asm volatile("pxor %%xmm7, %%xmm7" ::: "xmm7");
}

// TRAP executes an instruction that causes a signal, and prints the registers afterwards.
#define TRAP(instruction, rdi, rsi) do { \
	long rax = SYS_kill, xmm = 12345; \
	asm volatile("movq %1, %%xmm7; lea 1f(%%rip), %%rdx;" instruction "; ud2; 1: movq %%xmm7, %1" \
		: "+a"(rax), "+b"(xmm) : "D"(rdi), "S"(rsi) : "rcx", "rdx", "r11", "xmm7", "memory"); \
	printf("signal %d, code %d, stack %d, rax %ld, xmm7 %ld, mxcsr %#x\n", \
		last.si_signo, last.si_code, stack_flags, rax, xmm, __builtin_ia32_stmxcsr()); \
} while (0)

CASE(signal_context) {
	void *page = mmap(NULL, PAGE, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
	SHOW(sigaltstack(&(stack_t){.ss_sp = buf, .ss_size = 1}, NULL));
	MUST(sigaltstack(&(stack_t){.ss_sp = malloc(LARGE), .ss_size = LARGE}, NULL));
	__builtin_ia32_ldmxcsr(0x7f80);
	for (int i = 0; i < 2; i++) {
		handle(SIGSEGV, edit_context, i ? SA_ONSTACK : 0);
		handle(SIGUSR1, edit_context, i ? SA_ONSTACK : 0);
		TRAP("mov (%%rdi), %%rax", page, 0);
		SHOW(last.si_addr == page);
		TRAP("syscall", (long)getpid(), (long)SIGUSR1);
	}
	SHOW(blocked(SIGUSR2));
}

CASE(signal_waits) {
	int ep = epoll_create1(0), fd = signalfd(-1, SET(SIGUSR1), SFD_NONBLOCK);
	struct signalfd_siginfo info;
	handle(SIGUSR1, record, SA_RESTART);
	sigprocmask(SIG_BLOCK, SET(SIGUSR1), NULL);
	raise(SIGUSR1), SHOW(sigsuspend(SET(0)));
	raise(SIGUSR1), SHOW(ppoll(NULL, 0, NULL, SET(0)));
	raise(SIGUSR1), SHOW(pselect(0, NULL, NULL, NULL, NULL, SET(0)));
	raise(SIGUSR1), SHOW(epoll_pwait(ep, &(struct epoll_event){0}, 1, -1, SET(0)));
	raise(SIGUSR1), SHOW(ppoll(NULL, 0, MS(1), SET(SIGUSR1)));
	printf("caught %d, blocked %d\n", caught[SIGUSR1], blocked(SIGUSR1));
	for (int i = 0; i < 2; i++) SHOW(sigtimedwait(SET(SIGUSR1), NULL, MS(2)));
	READ(fd);
	pid_t parent = getpid(), pid = CHILD(kill(parent, SIGUSR1));
	EVENTS(fd, POLLIN);
	SHOW(read(fd, &info, sizeof info));
	printf("signal %d, code %d, child %d\n", info.ssi_signo, info.ssi_code, info.ssi_pid == pid);
	reap(pid, 0);
}
