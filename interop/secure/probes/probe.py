# SPDX-License-Identifier: Apache-2.0
"""The probe of kazoo: probe.py ADDRESS [TRUSTSTORE KEYSTORE].

It uses TLS if it gets stores, and otherwise MIT's GSSAPI and its ticket cache.
"""

import sys

from kazoo.client import KazooClient
from kazoo.security import CREATOR_ALL_ACL


def main(address: str, trusted: str = "", keys: str = "") -> None:
    if keys:
        client = KazooClient(
            address, timeout=40, use_ssl=True, ca=trusted, certfile=keys, keyfile=keys
        )
    else:
        client = KazooClient(address, timeout=40, sasl_options={"mechanism": "GSSAPI"})
    client.start(timeout=40)
    path = client.create("/kazoo-", acl=CREATOR_ALL_ACL, ephemeral=True, sequence=True)
    acl, _ = client.get_acls(path)
    print("result:", *sorted(f"{a.id.scheme}:{a.id.id}" for a in acl))
    client.stop()


if __name__ == "__main__":
    main(*sys.argv[1:])
