// A program that makes harmless requests, and then some that the simulation lacks.
#define _GNU_SOURCE
#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <sys/resource.h>
#include <unistd.h>

int main(void) {
	int fd = socket(AF_INET, SOCK_STREAM, 0), one = 1;
	setsockopt(fd, SOL_TCP, TCP_QUICKACK, &one, sizeof one);
	setrlimit(RLIMIT_CORE, &(struct rlimit){0});
	isatty(1);
	getsockopt(fd, SOL_IP, IP_RECVTOS, &(int){0}, &(socklen_t){sizeof one});
	setsockopt(fd, SOL_IP, IP_RECVTOS, &(int){0}, sizeof one);
	setsockopt(fd, SOL_IP, IP_RECVTTL, &one, sizeof one);

	dprintf(1, "%d ", setsockopt(fd, SOL_SOCKET, SO_RCVLOWAT, &one, sizeof one));
	dprintf(1, "%d ", setrlimit(RLIMIT_FSIZE, &(struct rlimit){0}));
	dprintf(1, "%d ", fcntl(open("f", O_CREAT, 0600), F_SETLEASE, F_RDLCK));
	dprintf(1, "%ld\n", send(fd, "x", 1, MSG_FASTOPEN));
	pause();
}
