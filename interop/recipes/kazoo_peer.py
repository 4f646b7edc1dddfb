# SPDX-License-Identifier: Apache-2.0
"""Uses kazoo's recipes as the lines of standard input say. See harness_test.go."""

import json
import sys
import threading

from kazoo.client import KazooClient


class Peer:
    """Has a method do_VERB for each verb."""

    client: KazooClient = None

    def do_connect(self, address: str) -> None:
        if self.client:
            self.client.stop()
            self.client.close()
        self.client = KazooClient(address, timeout=30)
        self.client.start(timeout=60)

    def do_join(self, kind: str, path: str) -> None:
        """Enters a recipe on another thread, and stays inside until "leave"."""
        self.entered, self.may_leave = threading.Event(), threading.Event()
        self.member = threading.Thread(target=self.use, args=(kind, path), daemon=True)
        self.member.start()

    def do_await(self) -> None:
        self.entered.wait()

    def do_inside(self) -> str:
        return str(self.entered.is_set()).lower()

    def do_leave(self) -> None:
        self.may_leave.set()
        self.member.join()

    def use(self, kind: str, path: str) -> None:
        c = self.client
        if kind in ("latch", "selector"):
            c.Election(path, "kazoo").run(self.stay)
        elif kind == "barrier":
            barrier = c.Barrier(path)
            barrier.wait()
            barrier.create()
            self.stay()
            barrier.remove()
        elif kind == "double-barrier":
            barrier = c.DoubleBarrier(path, 2)
            barrier.enter()
            self.stay()
            barrier.leave()
        elif kind in ("semaphore", "semaphore-mutex"):
            with c.Semaphore(path, "kazoo", max_leases=2 if kind == "semaphore" else 1):
                self.stay()
        else:
            with {"lock": c.Lock, "read": c.ReadLock, "write": c.WriteLock}[kind](path):
                self.stay()

    def stay(self) -> None:
        self.entered.set()
        self.may_leave.wait()

    def do_store(self, path: str, data: str) -> None:
        self.client.ensure_path(path)
        self.client.set(path, data.encode())

    def do_put(self, kind: str, path: str, item: str, rank: str) -> None:
        priority = [int(rank)] if kind == "priority" else []
        self.client.LockingQueue(path).put(item.encode(), *priority)

    def do_consume(self, _kind: str, path: str) -> None:
        self.queue = self.client.LockingQueue(path)

    def do_take(self) -> str:
        return str(self.queue.get(), "utf-8")

    def do_ack(self) -> None:
        self.queue.consume()

    def do_increment(self, bits: str, path: str) -> str:
        counter = self.client.Counter(path, support_curator=bits == "32")
        counter += 1
        return str(counter.value)

    def do_enrol(self, path: str, name: str) -> None:
        self.party = self.client.Party(path, name)
        self.party.join()

    def do_members(self) -> str:
        return " ".join(sorted(self.party))

    def do_register(self, path: str, service: str) -> None:
        instance = {
            "name": service,
            "id": "1",
            "address": "peer",
            "port": 81,
            "payload": "green",
        }
        self.client.create(
            f"{path}/{service}/1",
            json.dumps(instance).encode(),
            ephemeral=True,
            makepath=True,
        )

    def do_discover(self, path: str, service: str) -> str:
        words = []
        # The server deletes an empty container.
        self.client.ensure_path(f"{path}/{service}")
        for name in self.client.get_children(f"{path}/{service}"):
            instance = json.loads(self.client.get(f"{path}/{service}/{name}")[0])
            uri = "".join(
                str(instance[p["value"]]) if p["variable"] else p["value"]
                for p in instance["uriSpec"]["parts"]
            )
            words += [
                uri,
                instance["payload"],
                json.dumps(instance.get("enabled", True)),
            ]
        return " ".join(words)


def main() -> None:
    peer = Peer()
    for line in sys.stdin:
        verb, *args = line.split()
        print("ok", getattr(peer, "do_" + verb)(*args) or "", flush=True)


if __name__ == "__main__":
    main()
