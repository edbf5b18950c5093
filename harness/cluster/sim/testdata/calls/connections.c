// The ends of TCP connections: resets, the ports that they keep, and full queues.
#include "calls.h"

static struct sockaddr_in at;

// settle lets the packets of the loopback interface arrive.
static void settle(void) { usleep(20000); }

static int tcp(int flags, int reuse) {
	int fd = MUST(socket(AF_INET, SOCK_STREAM | flags, 0));
	MUST(setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &reuse, sizeof reuse));
	return fd;
}

// listening returns a listener on a free port, and stores its address in at.
static int listening(int backlog, int reuse) {
	int fd = tcp(0, reuse);
	at = (struct sockaddr_in){AF_INET, 0, {htonl(INADDR_LOOPBACK)}};
	MUST(bind(fd, &at, sizeof at));
	MUST(getsockname(fd, &at, &(socklen_t){sizeof at}));
	MUST(listen(fd, backlog));
	return fd;
}

// connected returns both ends of a connection whose listener has been closed.
static void connected(int *client, int *server, int reuse) {
	int listener = listening(4, reuse);
	MUST(connect(*client = tcp(0, 0), &at, sizeof at));
	*server = MUST(accept(listener, NULL, NULL));
	close(listener);
}

static int rebind(int reuse) {
	int fd = tcp(0, reuse), result = bind(fd, &at, sizeof at), error = errno;
	close(fd);
	errno = error;
	return result;
}

static void close_both(int first, int second) {
	close(first);
	settle();
	close(second);
	settle();
}

static int peer_of(int fd) { return getpeername(fd, &(struct sockaddr_in){0}, &(socklen_t){sizeof at}); }

CASE(tcp_time_wait) {
	int client, server;
	for (int old = 0; old < 2; old++) {
		printf("the listener's SO_REUSEADDR was %d\n", old);
		connected(&client, &server, old);
		SHOW(rebind(0)); // An open connection holds the port too.
		SHOW(rebind(1));
		close_both(server, client);
		SHOW(rebind(0));
		SHOW(rebind(1));
	}
	puts("the client closes first");
	connected(&client, &server, 0);
	close_both(client, server);
	SHOW(rebind(0));
	puts("the server shuts down first");
	connected(&client, &server, 0);
	MUST(shutdown(server, SHUT_WR));
	settle();
	close_both(client, server);
	SHOW(rebind(0));
	puts("the server resets");
	connected(&client, &server, 0);
	MUST(setsockopt(server, SOL_SOCKET, SO_LINGER, &(struct linger){1, 0}, sizeof(struct linger)));
	close_both(server, client);
	SHOW(rebind(0));
}

CASE(tcp_after_reset) {
	int client, server;
	puts("a write to a closed peer");
	connected(&client, &server, 0);
	close(server);
	settle();
	EVENTS(client, 0);
	SHOW(peer_of(client));
	SHOW(send(client, "a", 1, MSG_NOSIGNAL));
	settle();
	EVENTS(client, 0);
	SHOW(peer_of(client));
	SHOW(send(client, "a", 1, MSG_NOSIGNAL));
	EVENTS(client, 0);
	READ(client);
	puts("a peer that closes with unread data");
	connected(&client, &server, 0);
	put(client, "unread");
	settle();
	close(server);
	settle();
	for (int i = 0; i < 2; i++) READ(client);
	SHOW(peer_of(client));
	SHOW(shutdown(client, SHUT_RDWR));
	puts("data before a reset");
	connected(&client, &server, 0);
	put(server, "last");
	settle();
	MUST(setsockopt(server, SOL_SOCKET, SO_LINGER, &(struct linger){1, 0}, sizeof(struct linger)));
	close(server);
	settle();
	for (int i = 0; i < 2; i++) READ(client);
	puts("both ends have finished");
	connected(&client, &server, 0);
	MUST(shutdown(client, SHUT_WR));
	close(server);
	settle();
	SHOW(peer_of(client));
	SHOW(shutdown(client, SHUT_RDWR));
}

CASE(tcp_listen_queue) {
	int listener = listening(1, 0), clients[4];
	for (int i = 0; i < 4; i++) {
		SHOW(connect(clients[i] = tcp(SOCK_NONBLOCK, 0), &at, sizeof at));
		settle();
		EVENTS(clients[i], 0);
	}
	// A SYN that was dropped is sent again after a second.
	for (int i = 0; i < 2; i++) MUST(accept(listener, NULL, NULL));
	EVENTS(clients[2], POLLOUT);
	puts("a listener that is closed before it accepts");
	listener = listening(4, 0);
	MUST(connect(clients[0] = tcp(0, 0), &at, sizeof at));
	close(listener);
	READ(clients[0]);
	listener = listening(1, 0);
	MUST(shutdown(listener, SHUT_RD));
	SHOW(accept(listener, NULL, NULL));
}

CASE(tcp_inherited_options) {
	int listener = listening(4, 0), client = tcp(0, 0), value = 1;
	MUST(setsockopt(listener, SOL_TCP, TCP_NODELAY, &value, sizeof value));
	MUST(fcntl(listener, F_SETFL, O_NONBLOCK));
	MUST(connect(client, &at, sizeof at));
	settle();
	int server = MUST(accept(listener, NULL, NULL));
	SHOW(getsockopt(server, SOL_TCP, TCP_NODELAY, &value, &(socklen_t){sizeof value}) ?: value);
	SHOW(fcntl(server, F_GETFL) & O_NONBLOCK);
	MUST(shutdown(client, SHUT_RD));
	READ(client);
	put(server, "after SHUT_RD");
	settle();
	READ(client);
}
