// poll, select and epoll.
#include "calls.h"

#define CTL(ep, op, target, mask) epoll_ctl(ep, EPOLL_CTL_##op, target, &(struct epoll_event){mask, {.fd = target}})
// AFTER makes a call, then prints the events of two consecutive waits on ep.
#define AFTER(call) (call, printf("after %s:", #call), ready(ep, 0), ready(ep, 0), puts(""))

int events(int fd, int mask) {
	struct pollfd p = {fd, mask};
	if (mask) MUST(poll(&p, 1, -1));
	p.events = POLLIN | POLLOUT | POLLRDHUP;
	MUST(poll(&p, 1, 0));
	return p.revents;
}

static void ready(int ep, int timeout) {
	struct epoll_event e[4];
	int n = MUST(epoll_wait(ep, e, 4, timeout));
	if (!n) printf(" none");
	for (int i = 0; i < n; i++) printf(" %d=%#x", e[i].data.fd, e[i].events);
}

CASE(poll_select) {
	int p[2];
	MUST(pipe(p));
	struct pollfd fds[] = {{p[0], POLLIN}, {-1, POLLIN}, {p[1], POLLOUT}, {50, 0}, {create("f", "", 0600), POLLIN}};
	SHOW(poll(fds, 2, 2));
	SHOW(poll(fds, 5, -1));
	for (int i = 0; i < 5; i++) SHOW(fds[i].revents);
	fd_set in = {{1 << p[0]}}, out = {{1 << p[1]}};
	struct timeval timeout = {0, 2000};
	SHOW(select(10, &in, NULL, NULL, &timeout));
	printf("set %d, left %ld\n", FD_ISSET(p[0], &in), timeout.tv_usec);
	pid_t pid = CHILD(put(p[1], "x"));
	FD_SET(p[0], &in);
	SHOW(select(10, &in, NULL, NULL, NULL));
	SHOW(select(10, &in, &out, NULL, NULL));
	close(p[0]);
	SHOW(select(10, &in, NULL, NULL, NULL));
	reap(pid, 0);
}

CASE(epoll_modes) {
	int s[2], ep = epoll_create1(0);
	MUST(socketpair(AF_UNIX, SOCK_STREAM, 0, s));
	AFTER(CTL(ep, ADD, s[0], EPOLLIN));
	AFTER(put(s[1], "level"));
	AFTER(CTL(ep, MOD, s[0], EPOLLIN | EPOLLET));
	AFTER(put(s[1], "edge"));
	AFTER(recv(s[0], buf, 1, 0));
	AFTER(CTL(ep, MOD, s[0], EPOLLIN | EPOLLONESHOT));
	AFTER(put(s[1], "disabled"));
	AFTER(CTL(ep, MOD, s[0], EPOLLIN | EPOLLOUT | EPOLLRDHUP | EPOLLET));
	AFTER(shutdown(s[1], SHUT_WR));
	AFTER(close(s[1]));
	AFTER(CTL(ep, DEL, s[0], 0));
	MUST(pipe(s));
	AFTER(CTL(ep, ADD, s[1], 0));
	AFTER(close(s[0]));
}

CASE(epoll_descriptors) {
	int ep = epoll_create1(0), outer = epoll_create1(0), fd = eventfd(0, 0), copy = dup(fd);
	int file = create("f", "", 0600);
	for (int i = 0; i < 2; i++) SHOW(CTL(ep, ADD, fd, EPOLLIN));
	SHOW(CTL(ep, MOD, copy, EPOLLIN));
	SHOW(CTL(ep, ADD, file, EPOLLIN));
	SHOW(CTL(ep, ADD, ep, EPOLLIN));
	SHOW(CTL(outer, ADD, ep, EPOLLIN));
	SHOW(CTL(ep, ADD, outer, EPOLLIN));
	pid_t pid = CHILD(eventfd_write(fd, 1));
	ready(outer, -1), puts(" (nested)");
	reap(pid, 0);
	EVENTS(ep, 0);
	AFTER(CTL(ep, MOD, fd, EPOLLIN | EPOLLET));
	AFTER(close(fd));
	AFTER(eventfd_write(copy, 1));
	SHOW(CTL(ep, DEL, fd, 0));
	AFTER(CTL(ep, ADD, copy, EPOLLOUT));
	AFTER(close(copy));
	ready(outer, 2), puts(" (nested)");
}
