// SPDX-License-Identifier: Apache-2.0

// The bound for reads in any language: one thread with epoll that answers each request
// at once. It has no znodes and no log, and every value has 100 bytes.
#include <arpa/inet.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

enum { IN = 65536, OUT = 262144, MAXFD = 70000 };
enum { CREATE = 1, EXISTS = 3, GET_DATA = 4, SET_DATA = 5, GET_CHILDREN2 = 12 };
struct conn { int hello; int have; unsigned char in[IN]; };
static struct conn *conns[MAXFD];
static unsigned char out[OUT];

static void p32(unsigned char *p, uint32_t v) { v = htonl(v); memcpy(p, &v, 4); }
static uint32_t g32(const unsigned char *p) { uint32_t v; memcpy(&v, p, 4); return ntohl(v); }

static int answer(struct conn *c, const unsigned char *f, unsigned char *o) {
	if (!c->hello) {
		c->hello = 1;
		memset(o, 0, 41);
		p32(o, 37); memcpy(o + 8, f + 12, 4); o[19] = 1; p32(o + 20, 16);
		return 41;
	}
	int32_t op = (int32_t)g32(f + 4);
	unsigned char *p = o + 4;
	memset(p, 0, 16); memcpy(p, f, 4); p[11] = 1; p += 16;
	switch (op) {
	case GET_DATA: p32(p, 100); memset(p + 4, 'x', 100); memset(p + 104, 0, 68); p += 172; break;
	case EXISTS: case SET_DATA: memset(p, 0, 68); p += 68; break;
	case GET_CHILDREN2:
		p32(p, 10); p += 4;
		for (int i = 0; i < 10; i++) { p32(p, 1); p[4] = (unsigned char)('0' + i); p += 5; }
		memset(p, 0, 68); p += 68; break;
	case CREATE: { uint32_t n = g32(f + 8); memcpy(p, f + 8, 4 + n); p += 4 + n; break; }
	}
	p32(o, (uint32_t)(p - o - 4));
	return (int)(p - o);
}

int main(int argc, char **argv) {
	int port = 0; char line[512];
	FILE *cf = argc > 1 ? fopen(argv[1], "r") : NULL;
	if (!cf) { fprintf(stderr, "usage: echo-c zoo.cfg\n"); return 2; }
	while (fgets(line, sizeof line, cf)) sscanf(line, "clientPort=%d", &port);
	fclose(cf);
	int one = 1, ls = socket(AF_INET, SOCK_STREAM, 0);
	setsockopt(ls, SOL_SOCKET, SO_REUSEADDR, &one, sizeof one);
	struct sockaddr_in sa = {.sin_family = AF_INET, .sin_port = htons((uint16_t)port), .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
	if (bind(ls, (struct sockaddr *)&sa, sizeof sa) || listen(ls, 4096)) { perror("listen"); return 1; }
	int ep = epoll_create1(0);
	struct epoll_event ev = {.events = EPOLLIN, .data.fd = ls}, evs[512];
	epoll_ctl(ep, EPOLL_CTL_ADD, ls, &ev);
	for (;;) {
		int n = epoll_wait(ep, evs, 512, -1);
		for (int i = 0; i < n; i++) {
			int fd = evs[i].data.fd;
			if (fd == ls) {
				int c = accept(ls, NULL, NULL);
				if (c < 0 || c >= MAXFD) continue;
				setsockopt(c, IPPROTO_TCP, TCP_NODELAY, &one, sizeof one);
				if (!conns[c]) conns[c] = malloc(sizeof **conns);
				conns[c]->hello = conns[c]->have = 0;
				ev.data.fd = c;
				epoll_ctl(ep, EPOLL_CTL_ADD, c, &ev);
				continue;
			}
			struct conn *c = conns[fd];
			ssize_t k = read(fd, c->in + c->have, (size_t)(IN - c->have));
			if (k <= 0) { close(fd); continue; }
			c->have += (int)k;
			int at = 0, o = 0, bad = 0;
			while (c->have - at >= 4) {
				uint32_t len = g32(c->in + at);
				if (len > IN - 4) { bad = 1; break; }
				if (c->have - at < (int)(4 + len)) break;
				o += answer(c, c->in + at + 4, out + o);
				at += 4 + (int)len;
				if (o > OUT - 70000) { if (send(fd, out, (size_t)o, MSG_NOSIGNAL) != o) bad = 1; o = 0; }
			}
			if (o && send(fd, out, (size_t)o, MSG_NOSIGNAL) != o) bad = 1;
			if (bad) { close(fd); continue; }
			memmove(c->in, c->in + at, (size_t)(c->have - at));
			c->have -= at;
		}
	}
}
