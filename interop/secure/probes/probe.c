// SPDX-License-Identifier: Apache-2.0

// The probe of the C client with Cyrus SASL: probe ADDRESS MECHANISM HOST [USER PASSWORD-FILE].

#define HAVE_CYRUS_SASL_H
#include <stdio.h>
#include <zookeeper/zookeeper.h>

// A library that was built without SASL lacks these.
#pragma weak zookeeper_init_sasl
#pragma weak zoo_sasl_make_basic_callbacks

int main(int argc, char **argv) {
	if (!zookeeper_init_sasl) {
		puts("result: no SASL");
		return 0;
	}
	if (argc < 4) return 0; // the caller only asks whether the library has SASL
	if (sasl_client_init(NULL) != SASL_OK) return 2;
	zoo_sasl_params_t sasl = {.service = "zookeeper", .mechlist = argv[2], .host = argv[3]};
	sasl.callbacks = zoo_sasl_make_basic_callbacks(argc == 6 ? argv[4] : NULL, NULL, argc == 6 ? argv[5] : NULL);
	zhandle_t *zh = zookeeper_init_sasl(argv[1], NULL, 40000, NULL, NULL, 0, NULL, &sasl);
	if (!zh) return 1;

	char path[64];
	struct ACL_vector acl;
	struct Stat stat;
	int rc = zoo_create(zh, "/c-", "", 0, &ZOO_CREATOR_ALL_ACL, ZOO_EPHEMERAL_SEQUENTIAL, path, sizeof path);
	if (rc == ZOK) rc = zoo_get_acl(zh, path, &acl, &stat);
	if (rc != ZOK) {
		printf("result: %s\n", zerror(rc));
		return 0;
	}
	printf("result:");
	for (int i = 0; i < acl.count; i++) printf(" %s:%s", acl.data[i].id.scheme, acl.data[i].id.id);
	puts("");
	zookeeper_close(zh);
	return 0;
}
