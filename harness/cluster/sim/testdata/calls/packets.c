// Sequenced packets, control messages of UDP, and socket options.
#include "calls.h"
#include <netinet/udp.h>

static int set(int fd, int level, int name, int value) { return setsockopt(fd, level, name, &value, sizeof value); }

static int get(int fd, int level, int name) {
	int value;
	return getsockopt(fd, level, name, &value, &(socklen_t){sizeof value}) ?: value;
}

// bound returns a socket on a free port of the loopback interface.
static int bound(int type, struct sockaddr_in *at) {
	int fd = socket(AF_INET, type, 0);
	*at = (struct sockaddr_in){AF_INET, 0, {htonl(INADDR_LOOPBACK)}};
	MUST(bind(fd, at, sizeof *at));
	MUST(getsockname(fd, at, &(socklen_t){sizeof *at}));
	return fd;
}

CASE(sequenced_packets) {
	struct sockaddr_un at = {AF_UNIX, "socket"};
	int listener = socket(AF_UNIX, SOCK_SEQPACKET, 0), near = socket(AF_UNIX, SOCK_SEQPACKET, 0), pair[2];
	READ(near);
	SHOW(bind(listener, &at, sizeof at) ?: listen(listener, 1) ?: connect(near, &at, sizeof at));
	SHOW(connect(near, &at, sizeof at));
	int far = accept(listener, NULL, NULL);
	put(near, "first");
	put(near, "second");
	SHOW(shutdown(near, SHUT_WR));
	EVENTS(far, 0);
	DATA(read(far, buf, 2));
	READ(far);
	READ(far);
	put(far, "reply");
	close(far);
	EVENTS(near, 0);
	READ(near);
	SHOW(write(near, "x", 1));

	MUST(socketpair(AF_UNIX, SOCK_SEQPACKET, 0, pair));
	pid_t pid = CHILD(usleep(2000));
	close(pair[1]);
	READ(pair[0]);
	reap(pid, 0);
}

CASE(udp_control) {
	struct sockaddr_in at, from;
	int receiver = bound(SOCK_DGRAM, &at), sender = bound(SOCK_DGRAM, &from);
	MUST(connect(sender, &at, sizeof at));
	SHOW(set(receiver, IPPROTO_IP, IP_PKTINFO, 1));
	SHOW(set(sender, SOL_UDP, UDP_SEGMENT, 3) ?: get(sender, SOL_UDP, UDP_SEGMENT));
	put(sender, "1234567");
	SHOW(read(receiver, buf, 9) * read(receiver, buf, 9) * read(receiver, buf, 9));

	struct { struct cmsghdr header; union { short size; struct in_pktinfo info; }; } control = {{CMSG_LEN(2), SOL_UDP, UDP_SEGMENT}, {2}};
	struct msghdr message = {.msg_iov = &(struct iovec){buf, 4}, .msg_iovlen = 1, .msg_control = &control, .msg_controllen = CMSG_SPACE(2)};
	SHOW(sendmsg(sender, &message, 0));
	message.msg_controllen = sizeof control;
	SHOW(recvmsg(receiver, &message, 0));
	printf("%zu %d %d %s\n", message.msg_controllen, control.header.cmsg_type, control.info.ipi_ifindex, inet_ntoa(control.info.ipi_addr));
	message.msg_controllen = 0;
	SHOW(recvmsg(receiver, &message, 0));
	SHOW(message.msg_flags);
}

CASE(tcp_state) {
	struct sockaddr_in at;
	int listener = bound(SOCK_STREAM, &at), near = socket(AF_INET, SOCK_STREAM, 0);
	SHOW(get(near, SOL_TCP, TCP_INFO) & 0xff);
	MUST(listen(listener, 1) ?: connect(near, &at, sizeof at));
	SHOW(get(listener, SOL_TCP, TCP_INFO) & 0xff);
	SHOW(get(near, SOL_TCP, TCP_INFO) & 0xff);
	SHOW(get(near, SOL_TCP, TCP_MAXSEG) > 0);
	SHOW(get(near, SOL_SOCKET, SO_PROTOCOL));
	SHOW(get(near, SOL_IP, IP_RECVTOS));
	SHOW(set(near, SOL_IP, IP_RECVTTL, 0) ?: get(near, SOL_IP, IP_RECVTTL));
	SHOW(set(near, SOL_SOCKET, SO_SNDBUF, 8192) ?: get(near, SOL_SOCKET, SO_SNDBUF));
	SHOW(set(near, SOL_IP, IP_TOS, 16) ?: get(near, SOL_IP, IP_TOS));
	close(accept(listener, NULL, NULL));
	READ(near);
	SHOW(get(near, SOL_TCP, TCP_INFO) & 0xff);

	pid_t pid = CHILD(SHOW(accept(listener, NULL, NULL)));
	usleep(2000);
	MUST(shutdown(listener, SHUT_RDWR));
	reap(pid, 0);
}
