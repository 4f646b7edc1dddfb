# SPDX-License-Identifier: Apache-2.0
"""The driver of kazoo. See driver_test.go."""

import sys
import threading

from kazoo.client import KazooClient
from kazoo.protocol.states import EventType, KazooState, WatchedEvent

printing = threading.Lock()


def report(*words: str) -> None:
    with printing:
        print(*words, flush=True)


def on_event(event: WatchedEvent) -> None:
    if event.type != EventType.NONE:
        report(event.type.lower(), event.path)


def submit(client: KazooClient, verb: str, path: str, data: str = "") -> None:
    def on_response(result) -> None:
        if not result.successful():
            report("error", repr(result.exception))
        elif verb == "watch":
            report("watching", path)
        elif verb == "get":
            report("read", path, result.value[0].decode())
        else:
            report("wrote", path)

    if verb == "watch":
        client.exists_async(path, on_event).rawlink(on_response)
    elif verb == "get":
        client.get_async(path).rawlink(on_response)
    else:
        client.set_async(path, data.encode()).rawlink(on_response)


def main(address: str, timeout: str, trusted: str, keys: str) -> None:
    client = KazooClient(
        address,
        timeout=int(timeout),
        connection_retry={"max_tries": -1, "max_delay": 1},
        use_ssl=True,
        ca=trusted,
        certfile=keys,
        keyfile=keys,
    )

    def on_state(state: str) -> None:
        if state == KazooState.CONNECTED:
            report("connected", f"{client.client_id[0]:x}")

    client.add_listener(on_state)
    client.start_async()
    for line in sys.stdin:
        submit(client, *line.split())


if __name__ == "__main__":
    main(*sys.argv[1:])
