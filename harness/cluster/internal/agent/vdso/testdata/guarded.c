// Loads a vDSO from standard input into pages with branch target identification, calls the clock_gettime at
// the offset in the argument, and prints how many seconds it is ahead.
#include <stdio.h>
#include <stdlib.h>
#include <sys/auxv.h>
#include <sys/mman.h>
#include <time.h>

int main(int argc, char **argv) {
	const size_t size = 1 << 17;
	int guard = getauxval(AT_HWCAP2) & HWCAP2_BTI ? PROT_BTI : 0;
	char *image = mmap(NULL, size, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
	if (fread(image, 1, size, stdin) == 0 || mprotect(image, size, PROT_READ | PROT_EXEC | guard) != 0) return 1;
	__builtin___clear_cache(image, image + size);
	int (*gettime)(clockid_t, struct timespec *) = (void *)(image + atoi(argv[1]));
	struct timespec shown;
	if (gettime(CLOCK_REALTIME, &shown) != 0) return 2;
	printf("%ld", shown.tv_sec - time(NULL));
}
