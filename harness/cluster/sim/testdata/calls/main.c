// Usage: "calls" lists the cases, and "calls NAME" runs one in an empty directory.
// Build with: gcc -O1 -pthread -o calls *.c
#include "calls.h"

char *self, buf[PATH_MAX];
static struct { const char *name; void (*run)(void); } cases[100];
static int count;

void add_case(const char *name, void (*run)(void)) {
	cases[count].name = name;
	cases[count++].run = run;
}

long show(const char *text, long value) {
	if (value == -1) printf("%s = %s\n", text, strerrorname_np(errno));
	else printf("%s = %ld\n", text, value);
	return value;
}

long must(const char *text, long value) {
	if (value != -1) return value;
	printf("FAILED: %s: %s\n", text, strerrorname_np(errno));
	_exit(1);
}

void show_data(const char *text, long size) {
	if (size <= 0) show(text, size);
	else printf("%s = %ld \"%.*s\"\n", text, size, (int)size, buf);
}

int main(int argc, char **argv) {
	self = argv[0];
	setvbuf(stdout, NULL, _IOLBF, 0);
	if (argc == 1) {
		for (int i = 0; i < count; i++) puts(cases[i].name);
		return 0;
	}
	if (!strcmp(argv[1], "--exec")) return after_exec(argv + 2);
	// Reset the state that depends on the caller.
	for (int fd = 3; fd < 64; fd++) close(fd);
	for (int sig = 1; sig < 32; sig++) signal(sig, SIG_DFL);
	sigprocmask(SIG_SETMASK, SET(0), NULL);
	umask(022);
	for (int i = 0; i < count; i++) {
		if (strcmp(argv[1], cases[i].name)) continue;
		cases[i].run();
		return 0;
	}
	fprintf(stderr, "unknown case %s\n", argv[1]);
	return 2;
}
