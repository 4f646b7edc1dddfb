# SPDX-License-Identifier: Apache-2.0
"""Uses kazoo's recipes as the lines of standard input say. See harness_test.go."""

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
            barrier = c.DoubleBarrier(path, 2)
            barrier.enter()
            self.stay()
            barrier.leave()
        elif kind == "semaphore":
            with c.Semaphore(path, "kazoo", max_leases=2):
                self.stay()
        else:
            with {"lock": c.Lock, "read": c.ReadLock, "write": c.WriteLock}[kind](path):
                self.stay()

    def stay(self) -> None:
        self.entered.set()
        self.may_leave.wait()


def main() -> None:
    peer = Peer()
    for line in sys.stdin:
        verb, *args = line.split()
        print("ok", getattr(peer, "do_" + verb)(*args) or "", flush=True)


if __name__ == "__main__":
    main()
