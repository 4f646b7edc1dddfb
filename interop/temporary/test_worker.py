# SPDX-License-Identifier: Apache-2.0
"""Example tests for the pytest fixture of docs/develop/temporary.md."""

from threading import Event

from kazoo.client import KazooClient, KazooState


def test_expiry(zookeeper):
    client, lost = KazooClient(zookeeper.address), Event()
    client.add_listener(lambda state: lost.set() if state == KazooState.LOST else None)
    client.start()
    client.create("/worker", ephemeral=True)

    zookeeper.expire(client.client_id[0])

    assert lost.wait(30)
    assert client.retry(client.exists, "/worker") is None
    client.stop()


def test_restart(zookeeper):
    client = KazooClient(zookeeper.address, command_retry={"max_tries": -1})
    client.start()
    client.create("/worker", ephemeral=True)

    zookeeper.restart()

    assert client.retry(client.exists, "/worker")
    client.stop()
