// Renames, links, appends and locks at their edges, and the times that they set.
#include "calls.h"

static struct stat before;

static void remember(const char *name) {
	MUST(stat(name, &before));
	usleep(30000); // longer than a tick of the file system's clock
}

static void show_times(const char *what, int fd) {
	struct stat after;
	MUST(fstat(fd, &after));
	printf("%s sets ctime %d, mtime %d\n", what, !!memcmp(&before.st_ctim, &after.st_ctim, sizeof after.st_ctim),
		!!memcmp(&before.st_mtim, &after.st_mtim, sizeof after.st_mtim));
}

static long size_of(int fd) {
	struct stat status;
	return fstat(fd, &status) ?: status.st_size;
}

CASE(name_times) {
	int file = create("a", "text", 0644), dir = MUST(open(".", O_RDONLY));
	remember("a");
	MUST(rename("a", "b"));
	show_times("rename", file);
	remember("b");
	MUST(link("b", "c"));
	show_times("link", file);
	remember("b");
	MUST(unlink("c"));
	show_times("unlink", file);
	remember(".");
	create("d", "", 0644);
	show_times("create", dir);
}

CASE(rename_edges) {
	int old = create("a", "text", 0644);
	MUST(link("a", "b"));
	SHOW(rename("a", "b"));
	SHOW(access("a", F_OK));
	MUST(mkdir("d", 0755));
	MUST(mkdir("full", 0755));
	MUST(mkdir("empty", 0755));
	create("full/f", "", 0644);
	SHOW(rename("d", "full"));
	SHOW(rename("a", "d"));
	SHOW(rename("d", "a"));
	SHOW(rename("full", "full/g"));
	SHOW(rename("a", "c/"));
	SHOW(rename("d", "empty"));
	SHOW(renameat2(AT_FDCWD, "a", AT_FDCWD, "full/f", RENAME_NOREPLACE));
	SHOW(renameat2(AT_FDCWD, "a", AT_FDCWD, "missing", RENAME_EXCHANGE));
	MUST(unlink("b"));
	MUST(rename("full/f", "a"));
	DATA(pread(old, buf, 9, 0));
	SHOW(fsync(old));
	int removed = MUST(open("empty", O_RDONLY));
	MUST(rmdir("empty"));
	SHOW(openat(removed, "x", O_CREAT | O_WRONLY, 0644));
	MUST(symlink("nowhere", "dangling"));
	SHOW(open("dangling", O_CREAT | O_EXCL | O_WRONLY, 0644));
	SHOW(open("dangling", O_RDONLY | O_NOFOLLOW));
}

CASE(append_edges) {
	create("a", "0123456789", 0644);
	int appending = MUST(open("a", O_WRONLY | O_APPEND)), reading = MUST(open("a", O_RDONLY));
	SHOW(pwrite(appending, "xx", 2, 0));
	SHOW(size_of(appending));
	SHOW(lseek(appending, 0, SEEK_CUR));
	SHOW(ftruncate(appending, 4));
	put(appending, "z");
	SHOW(lseek(appending, 0, SEEK_CUR));
	SHOW(sendfile(appending, reading, NULL, 2));
	SHOW(copy_file_range(reading, NULL, appending, NULL, 2, 0));
	SHOW(fsync(reading));
	SHOW(ftruncate(reading, 0));
	SHOW(fallocate(reading, 0, 0, 10));
	SHOW(fsync(open("a", O_PATH)));
}

// try_lock shows whether another process can lock a file.
static void try_lock(const char *name) {
	reap(CHILD(SHOW(fcntl(open(name, O_RDWR), F_SETLK, &(struct flock){F_WRLCK}))), 0);
}

CASE(lock_owners) {
	int fd = create("lock", "", 0644);
	MUST(fcntl(fd, F_SETLK, &(struct flock){F_WRLCK}));
	try_lock("lock");
	close(open("lock", O_RDONLY)); // This drops the process's lock,
	try_lock("lock");
	MUST(fcntl(fd, F_OFD_SETLK, &(struct flock){F_WRLCK}));
	close(open("lock", O_RDONLY)); // but not that of an open file.
	try_lock("lock");
	MUST(flock(fd, LOCK_EX));
	SHOW(flock(open("lock", O_RDWR), LOCK_EX | LOCK_NB));
}
