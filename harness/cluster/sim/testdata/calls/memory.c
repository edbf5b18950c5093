// File mappings and shared memory.
#include "calls.h"
#include <sys/random.h>

static char *map(int fd, int flags) { return (char *)MUST(mmap(NULL, PAGE, RW, flags, fd, 0)); }

CASE(mappings) {
	int fd = create("f", "abcdef", 0600);
	char *shared = map(fd, MAP_SHARED), *private = map(fd, MAP_PRIVATE);
	private[0] = 'P';
	reap(CHILD(shared[1] = 'S'; private[2] = 'C'), 0);
	SHOW(pwrite(fd, "W", 1, 3));
	printf("shared %s, private %s\n", shared, private);
	READ(fd);
	SHOW(msync(shared, PAGE, MS_SYNC));
	SHOW(mmap(NULL, PAGE, RW, MAP_SHARED, open("f", O_RDONLY), 0));
	SHOW(ftruncate(fd, 2 * PAGE));
	shared = (char *)MUST(mremap(shared, PAGE, 2 * PAGE, MREMAP_MAYMOVE));
	strcpy(shared + PAGE, "grown");
	SHOW(munmap(shared, 2 * PAGE));
	DATA(pread(fd, buf, 5, PAGE));
	SHOW(pread(fd, shared, 1, 0));
}

CASE(shared_memory) {
	unsigned long nonce;
	MUST(getrandom(&nonce, sizeof nonce, 0));
	sprintf(buf, "/calls-%d-%lx", getpid(), nonce);
	int fd = MUST(shm_open(buf, O_RDWR | O_CREAT | O_EXCL, 0600)), second = shm_open(buf, O_RDWR, 0);
	for (int i = 0; i < 2; i++) SHOW(shm_unlink(buf));
	SHOW(ftruncate(fd, PAGE));
	int id = MUST(shmget(IPC_PRIVATE, PAGE, 0600));
	char *segment = (char *)MUST(shmat(id, NULL, 0));
	struct shmid_ds st;
	SHOW(shmctl(id, IPC_RMID, NULL));
	reap(CHILD(
		strcpy(map(second, MAP_SHARED), "POSIX");
		strcpy(segment, "System V");
		SHOW(shmctl(id, IPC_STAT, &st) ?: st.shm_nattch)), 0);
	printf("%s, %s\n", map(fd, MAP_SHARED), segment);
	SHOW(shmctl(id, IPC_STAT, &st) ?: st.shm_cpid == getpid() && st.shm_segsz == PAGE);
	SHOW(shmdt(segment));
	SHOW(shmctl(id, IPC_STAT, &st));
}
