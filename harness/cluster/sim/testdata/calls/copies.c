// Calls that copy between two descriptors.
#include "calls.h"

CASE(copy_files) {
	int from = create("from", "0123456789", 0600), to = create("to", "", 0600), synced = open("to", O_WRONLY | O_DSYNC), p[2];
	off_t in = 2, out = 3;
	MUST(pipe(p));
	SHOW(copy_file_range(from, NULL, to, NULL, 3, 0));
	SHOW(copy_file_range(from, &in, synced, &out, SSIZE_MAX / 2, 0));
	printf("%ld %ld %ld %ld\n", in, out, lseek(from, 0, SEEK_CUR), lseek(to, 0, SEEK_CUR));
	SHOW(copy_file_range(from, &in, to, NULL, 1, 0));
	SHOW(copy_file_range(from, NULL, to, NULL, 1, 1));
	SHOW(copy_file_range(from, NULL, p[1], NULL, 1, 0));
	SHOW(copy_file_range(open(".", 0), NULL, to, NULL, 1, 0));
	SHOW(copy_file_range(synced, NULL, from, NULL, 1, 0));
	SHOW(copy_file_range(from, NULL, open("to", O_WRONLY | O_APPEND), NULL, 1, 0));
	SHOW(copy_file_range(to, NULL, synced, NULL, 4, 0));
	SHOW(copy_file_range(to, NULL, synced, &out, 99, 0));
	SHOW(sendfile(synced, from, NULL, 2));
	SHOW(sendfile(open("to", O_WRONLY | O_APPEND), from, NULL, 2));
	READ(open("to", O_RDONLY));
	MUST(ftruncate(from, 200000));
	SHOW(sendfile(synced, from, NULL, LARGE));
}

CASE(splice) {
	int file = create("f", "0123456789", 0600), p[2], q[2], s[2];
	off_t at = 4;
	MUST(pipe(p) | pipe(q) | socketpair(AF_UNIX, SOCK_STREAM, 0, s));
	SHOW(splice(file, NULL, s[0], NULL, 1, 0));
	SHOW(splice(p[0], &at, file, NULL, 1, 0));
	SHOW(splice(p[0], NULL, file, NULL, 1, SPLICE_F_NONBLOCK));
	INTERRUPT(0, splice(p[0], NULL, file, NULL, 1, 0));
	SHOW(splice(file, &at, p[1], NULL, 99, 0));
	SHOW(splice(p[0], NULL, p[1], NULL, 1, 0));
	SHOW(tee(p[0], q[1], 99, 0));
	READ(q[0]);
	SHOW(splice(p[0], NULL, s[0], NULL, 99, 0));
	SHOW(splice(s[1], NULL, q[1], NULL, 4, 0));
	READ(s[1]);
	SHOW(splice(q[0], NULL, open("f", O_WRONLY | O_DSYNC), &at, 99, 0));
	READ(file);

	pid_t writer = CHILD(write_large(p[1]));
	close(p[1]);
	pid_t relay = CHILD(while (MUST(splice(p[0], NULL, s[0], NULL, LARGE, 0))));
	close(s[0]);
	long total = 0;
	for (long n; (n = MUST(read(s[1], buf, sizeof buf)));) total += n;
	reap(writer, 0);
	reap(relay, 0);
	SHOW(total);
}
