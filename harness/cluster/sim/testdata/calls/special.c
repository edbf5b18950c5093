// Named pipes, files without names, and the rarer calls on files.
#include "calls.h"
#include <sys/xattr.h>
#include <utime.h>

CASE(named_pipes) {
	struct stat by_name, by_descriptor;
	SHOW(mkfifo("p", 0666));
	SHOW(mkfifo("p", 0666));
	SHOW(open("p", O_WRONLY | O_NONBLOCK));
	INTERRUPT(0, open("p", O_RDONLY));
	int reader = SHOW(open("p", O_RDONLY | O_NONBLOCK));
	EVENTS(reader, 0);
	READ(reader);
	int writer = open("p", O_WRONLY | O_CREAT | O_TRUNC, 0600);
	READ(reader);
	put(writer, "dropped");
	close(writer);
	EVENTS(reader, 0);
	close(reader);

	pid_t pid = CHILD(put(open("p", O_WRONLY), "met"));
	reader = open("p", O_RDONLY);
	READ(reader);
	READ(reader);
	reap(pid, 0);
	MUST(stat("p", &by_name) | fstat(reader, &by_descriptor));
	printf("%o %d\n", by_descriptor.st_mode, by_name.st_ino == by_descriptor.st_ino);

	int both = open("p", O_RDWR | O_NONBLOCK);
	SHOW(unlink("p"));
	SHOW(fcntl(both, F_SETPIPE_SZ, 100000));
	SHOW(write(both, calloc(1, LARGE), LARGE));
	SHOW(fcntl(both, F_SETPIPE_SZ, PAGE));
	EVENTS(both, 0);
}

CASE(unnamed_files) {
	struct stat st;
	MUST(dup2(create("deleted", "kept", 0600), 10) | unlink("deleted"));
	READ(open("/proc/self/fd/10", O_RDONLY));
	SHOW(linkat(AT_FDCWD, "/proc/self/fd/10", AT_FDCWD, "back", AT_SYMLINK_FOLLOW));

	SHOW(open(".", O_TMPFILE | O_RDONLY, 0600));
	MUST(dup2(open(".", O_TMPFILE | O_RDWR | O_EXCL, 0600), 10));
	SHOW(linkat(AT_FDCWD, "/proc/self/fd/10", AT_FDCWD, "named", AT_SYMLINK_FOLLOW));
	MUST(dup2(open(".", O_TMPFILE | O_RDWR, 0666), 10));
	put(10, "temporary");
	MUST(fsync(10) | fstat(10, &st));
	printf("%o %ld\n", st.st_mode, st.st_nlink);
	SHOW(linkat(AT_FDCWD, "/proc/self/fd/10", AT_FDCWD, "named", AT_SYMLINK_FOLLOW));
	READ(open("named", O_RDONLY));

	MUST(dup2(memfd_create("name", 0), 10));
	DATA(readlink("/proc/self/fd/10", buf, sizeof buf));
	MUST(ftruncate(10, 6));
	char *memory = mmap(NULL, PAGE, RW, MAP_SHARED, 10, 0);
	SHOW(madvise(memory, PAGE, 23)); // MADV_POPULATE_WRITE
	reap(CHILD(strcpy(memory, "mapped")), 0);
	READ(10);
	MUST(munmap(memory, PAGE));
	SHOW(msync(memory, PAGE, MS_ASYNC));

	int program = memfd_create("program", MFD_CLOEXEC);
	MUST(sendfile(program, open(self, O_RDONLY), NULL, 8 * LARGE));
	reap(CHILD(SHOW(fexecve(program, ARGV("guest", "absent"), environ))), 0);
}

CASE(file_attributes) {
	int fd = create("f", "123", 0640), p[2];
	struct statx x;
	MUST(symlink("f", "link") | pipe(p));
	SHOW(syscall(SYS_utime, "f", &(struct utimbuf){5, 7}));
	SHOW(syscall(SYS_statx, AT_FDCWD, "link", 0, STATX_ALL, &x));
	printf("%o %lld %lld %lld\n", x.stx_mode, x.stx_size, x.stx_atime.tv_sec, x.stx_mtime.tv_sec);
	SHOW(!(x.stx_mask & STATX_BTIME) || x.stx_btime.tv_sec > 7);
	SHOW(statx(open(".", 0), "link", AT_SYMLINK_NOFOLLOW, STATX_ALL, &x) ?: x.stx_mode);
	SHOW(statx(p[0], "", AT_EMPTY_PATH, STATX_ALL, &x) ?: x.stx_mode);
	SHOW(statx(fd, "", 0, STATX_ALL, &x));
	SHOW(syscall(SYS_statx, 0, NULL, 0, STATX_ALL, NULL));
	SHOW(sync_file_range(fd, 0, 0, 64));
	for (long at = 0, end = SHOW(syscall(SYS_getdents, open(".", 0), buf, sizeof buf)), length; at < end; at += length) {
		length = *(short *)(buf + at + 16);
		if (!strcmp(buf + at + 18, "link")) SHOW(buf[at + length - 1]);
	}
}

CASE(extended_attributes) {
	int fd = create("f", "", 0600);
	MUST(symlink("f", "link"));
	SHOW(fsetxattr(fd, "user.a", "one", 3, XATTR_REPLACE));
	SHOW(setxattr("link", "user.a", "two", 3, XATTR_CREATE));
	SHOW(fsetxattr(fd, "user.a", "", 0, XATTR_CREATE));
	SHOW(lsetxattr("link", "user.a", "", 0, 0));
	SHOW(setxattr("f", "unknown.a", "", 0, 0));
	SHOW(getxattr("f", "user.a", NULL, 0));
	DATA(getxattr("f", "user.a", buf, 2));
	DATA(fgetxattr(fd, "user.a", buf, 9));
	DATA(lgetxattr("link", "user.a", buf, 9));
	SHOW(memmem(buf, MUST(listxattr("f", buf, sizeof buf)), "user.a", 7) != NULL);
	SHOW(removexattr("f", "user.a"));
	SHOW(fremovexattr(fd, "user.a"));
}

// Only root gets beyond the first calls.
CASE(chroot) {
	MUST(mkdir("root", 0700) | mkdir("root/dir", 0700) | symlink("/f", "root/link"));
	create("root/f", "inside", 0600);
	SHOW(chroot("root/f"));
	if (SHOW(chroot("root"))) return;
	SHOW(chdir("/dir"));
	puts(getcwd(buf, sizeof buf));
	READ(open("../../../link", O_RDONLY));
	reap(CHILD(SHOW(access("/proc", F_OK))), 0);
}
