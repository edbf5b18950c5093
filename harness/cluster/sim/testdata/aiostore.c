// A store that writes one file in each of several ways. It prints which of them its previous start has left, and then exits as
// soon as it would acknowledge the writes.
#define _GNU_SOURCE
#include <fcntl.h>
#include <linux/aio_abi.h>
#include <stdio.h>
#include <string.h>
#include <sys/sendfile.h>
#include <sys/syscall.h>
#include <unistd.h>

static aio_context_t context;
static char block[4096] __attribute__((aligned(4096))) = "x";

static void submit(struct iocb request) { syscall(SYS_io_submit, context, 1L, &(struct iocb *){&request}); }

static void start_write(int fd, int flags) {
	submit((struct iocb){.aio_lio_opcode = IOCB_CMD_PWRITE, .aio_fildes = fd, .aio_buf = (long)block, .aio_nbytes = sizeof block, .aio_rw_flags = flags});
}

static void start_sync(int fd) { submit((struct iocb){.aio_lio_opcode = IOCB_CMD_FDSYNC, .aio_fildes = fd}); }

static void await(long count) { syscall(SYS_io_getevents, context, count, count, (struct io_event[2]){0}, NULL); }

// prepare opens a file whose name is durable, and prints the name if the file has data.
static int prepare(const char *name, int flags) {
	char first = 0;
	read(open(name, O_RDONLY | O_CREAT, 0600), &first, 1);
	if (first) dprintf(1, " %s", name);
	fsync(open(".", O_RDONLY));
	return open(name, O_RDWR | flags);
}

int main(void) {
	syscall(SYS_io_setup, 8, &context);
	dprintf(1, "found");
	int fd = prepare("rwf-dsync", O_DIRECT);
	start_write(fd, RWF_DSYNC);
	await(1);

	sendfile(prepare("sendfile-dsync", O_DSYNC), fd, &(off_t){0}, sizeof block);

	start_write(prepare("o-dsync", O_DIRECT | O_DSYNC), 0);
	await(1);

	int synced = prepare("sync-after", O_DIRECT);
	start_write(synced, 0);
	await(1);
	start_sync(synced);
	await(1);

	copy_file_range(fd, NULL, prepare("copy-unsynced", 0), NULL, sizeof block, 0);

	start_write(prepare("unsynced", O_DIRECT), 0);
	await(1);

	synced = prepare("sync-during", O_DIRECT);
	start_write(synced, 0);
	start_sync(synced);
	await(2);

	start_write(prepare("not-awaited", O_DIRECT), RWF_DSYNC);
	dprintf(1, ".\n");
}
