// Kernel AIO.
#include "calls.h"
#include <linux/aio_abi.h>

static aio_context_t context;
static struct io_event done[4];
static char block[2 * PAGE] __attribute__((aligned(PAGE)));

#define REQUEST(op, fd, data, size, ...) \
	(&(struct iocb){.aio_lio_opcode = IOCB_CMD_##op, .aio_fildes = fd, .aio_buf = (long)(data), .aio_nbytes = size, __VA_ARGS__})

static long submit(struct iocb *request) { return syscall(SYS_io_submit, context, 1L, &request); }

static long collect(long least, long most, struct timespec *timeout) { return syscall(SYS_io_getevents, context, least, most, done, timeout); }

// complete returns the result of a request's event, or -1 if it cannot be submitted.
static long complete(struct iocb *request) { return submit(request) < 0 || collect(1, 1, NULL) < 0 ? -1 : done[0].res; }

CASE(aio_requests) {
	int fd = create("f", "0123456789", 0600), direct = MUST(open("f", O_RDWR | O_DIRECT));
	struct iovec out[] = {{"ab", 2}, {"cde", 3}}, in[] = {{buf + 2, 3}, {buf, 2}};
	SHOW(syscall(SYS_io_setup, 0, &context));
	SHOW(syscall(SYS_io_setup, 4, &context));
	SHOW(syscall(SYS_io_setup, 4, &context));
	SHOW(complete(REQUEST(PWRITEV, fd, out, 2, .aio_offset = 1)));
	DATA(complete(REQUEST(PREADV, fd, in, 2)));
	DATA(complete(REQUEST(PREAD, fd, buf, 99, .aio_offset = 4)));
	SHOW(complete(REQUEST(FSYNC, fd, 0, 0)));
	SHOW(complete(REQUEST(FDSYNC, fd, 0, 1)));
	SHOW(complete(REQUEST(NOOP, fd, 0, 0)));
	SHOW(complete(REQUEST(PREAD, fd, buf, 1, .aio_offset = -1)));
	SHOW(complete(REQUEST(PWRITE, open("f", O_RDONLY), "x", 1)));
	strcpy(block, "direct");
	SHOW(complete(REQUEST(PWRITE, direct, block, PAGE, .aio_rw_flags = RWF_DSYNC)));
	SHOW(complete(REQUEST(PREAD, direct, block + PAGE, PAGE)));
	puts(block + PAGE);

	struct iocb *batch[] = {REQUEST(PWRITE, fd, "x", 1, .aio_data = 7, .aio_rw_flags = RWF_DSYNC), REQUEST(PREAD, 50, buf, 1)};
	SHOW(syscall(SYS_io_submit, context, 2L, batch));
	SHOW(syscall(SYS_io_cancel, context, batch[0], done));
	SHOW(collect(2, 4, MS(0)));
	SHOW(done[0].data == 7 && done[0].obj == (long)batch[0]);
	SHOW(collect(0, 4, NULL));
	SHOW(collect(1, 4, MS(2)));
	SHOW(collect(2, 1, NULL));
	INTERRUPT(SA_RESTART, collect(1, 1, NULL));
	reap(CHILD(SHOW(collect(0, 1, NULL))), 0);

	strcpy(block, "waited");
	SHOW(submit(REQUEST(PWRITE, direct, block, PAGE)));
	close(direct);
	SHOW(syscall(SYS_io_destroy, context));
	DATA(read(fd, buf, 6));
	SHOW(syscall(SYS_io_destroy, context));
}

CASE(aio_ring) {
	int fd = MUST(open("f", O_RDWR | O_CREAT | O_DIRECT, 0600)), notified = eventfd(0, 0), wrong = 0;
	eventfd_t count;
	MUST(syscall(SYS_io_setup, 1, &context));
	volatile struct { unsigned id, size, head, tail, magic, features, incompatible, length; struct io_event events[]; } *ring = (void *)context;
	printf("%x %u %u %u %u\n", ring->magic, ring->incompatible, ring->length, ring->head, ring->tail);
	SHOW(submit(REQUEST(PWRITE, fd, block, PAGE, .aio_flags = IOCB_FLAG_RESFD, .aio_resfd = fd)));
	SHOW(submit(REQUEST(PWRITE, fd, block, PAGE, .aio_flags = IOCB_FLAG_RESFD, .aio_resfd = notified)));
	EVENTS(notified, POLLIN);
	SHOW(eventfd_read(notified, &count) ?: count);
	SHOW(ring->tail);
	SHOW(ring->events[ring->head++].res);
	SHOW(collect(0, 1, NULL));

	int cached = open("f", O_RDONLY), sent = 0;
	while (submit(REQUEST(PREAD, cached, buf, 1, .aio_data = sent)) == 1) sent++;
	SHOW(errno == EAGAIN && sent > 0);
	for (int i = 0; i < sent; i++) wrong += collect(1, 1, NULL) != 1 || done[0].data != i;
	SHOW(wrong);
	SHOW(complete(REQUEST(PREAD, cached, buf, 3)));
}
