// SPDX-License-Identifier: Apache-2.0

// The driver of the C client. See driver_test.go.

#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <zookeeper.h>

static void on_event(zhandle_t *zh, int type, int state, const char *path, void *context) {
	if (type == ZOO_CREATED_EVENT) printf("created %s\n", path);
	if (type == ZOO_CHANGED_EVENT) printf("changed %s\n", path);
	if (type == ZOO_SESSION_EVENT && state == ZOO_CONNECTED_STATE) {
		printf("connected %" PRIx64 "\n", zoo_client_id(zh)->client_id);
	}
}

static void on_exists(int rc, const struct Stat *stat, const void *path) {
	if (rc == ZOK || rc == ZNONODE) printf("watching %s\n", (char *)path);
	else printf("error %s\n", zerror(rc));
	free((void *)path);
}

static void on_get(int rc, const char *data, int size, const struct Stat *stat, const void *path) {
	if (rc == ZOK) printf("read %s %.*s\n", (char *)path, size, data);
	else printf("error %s\n", zerror(rc));
	free((void *)path);
}

static void on_set(int rc, const struct Stat *stat, const void *path) {
	if (rc == ZOK) printf("wrote %s\n", (char *)path);
	else printf("error %s\n", zerror(rc));
	free((void *)path);
}

static int submit(zhandle_t *zh, char *line) {
	const char *verb = strsep(&line, " \n");
	const char *path = strdup(strsep(&line, " \n"));
	if (strcmp(verb, "watch") == 0) return zoo_aexists(zh, path, 1, on_exists, path);
	if (strcmp(verb, "get") == 0) return zoo_aget(zh, path, 0, on_get, path);
	return zoo_aset(zh, path, line, strcspn(line, "\n"), -1, on_set, path);
}

int main(int argc, char **argv) {
	if (argc != 5) return 2;
	signal(SIGPIPE, SIG_IGN); // the library writes through OpenSSL, without MSG_NOSIGNAL
	setlinebuf(stdout);
	char files[4096];
	snprintf(files, sizeof files, "%s,%s,%s,no password", argv[3], argv[4], argv[4]);
	zhandle_t *zh = zookeeper_init_ssl(argv[1], files, on_event, atoi(argv[2]) * 1000, NULL, NULL, 0);
	if (!zh) return 1;

	char *line = NULL;
	size_t capacity = 0;
	while (getline(&line, &capacity, stdin) > 0) {
		if (submit(zh, line) != ZOK) return 1;
	}
	return 0;
}
