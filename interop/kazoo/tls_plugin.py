# SPDX-License-Identifier: Apache-2.0
"""Puts every client of kazoo's test suite on mutual TLS.

KAZOO_PKI names a directory with the files of `paddock cert`. See run-tls.
"""

import os
import ssl

import paddock_plugin
import pytest
from kazoo.client import KazooClient
from kazoo.handlers import utils

PKI = os.environ["KAZOO_PKI"]

# Most tests know only the plaintext port, so that port must accept TLS too.
paddock_plugin.SECURITY = f"""\
secureClientPort={{port}}
client.portUnification=true
serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory
authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider
ssl.keyStore.location={PKI}/localhost.pem
ssl.trustStore.location={PKI}/client-ca.pem
"""


@pytest.fixture(autouse=True, scope="session")
def _use_tls():
    init = KazooClient.__init__

    def init_with_tls(client, *args, **options):
        options["use_ssl"] = True
        options["ca"] = f"{PKI}/server-ca.pem"
        options["certfile"] = options["keyfile"] = f"{PKI}/shop.pem"
        init(client, *args, **options)

    connect = utils.create_tcp_connection

    # KazooClient.command of 2.11.0 passes the port as the host name, and fails.
    def connect_by_name(module, address, *args, **options):
        if isinstance(options.get("hostname"), int):
            options["hostname"] = address[0]
        return connect(module, address, *args, **options)

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(utils, "create_tcp_connection", connect_by_name)
        patch.setattr(KazooClient, "__init__", init_with_tls)
        # kazoo reads all of the system's CAs for each connection, which is slow.
        patch.setattr(ssl.SSLContext, "load_default_certs", lambda *_: None)
        yield


def pytest_runtest_setup(item):
    if item.name == "test_create_makepath_incompatible_acls":
        pytest.skip("excluded: its two clients must not share an identity")
