# SPDX-License-Identifier: Apache-2.0
"""Runs kazoo's own test suite against a server that is not started from jars.

kazoo's harness composes a `java -cp ...` line. This pytest plugin replaces only
the way a server is started and awaited: the same configuration goes into a
zoo.cfg, the same -D properties into SERVER_JVMFLAGS, and the command in SUT is
run on it. The tests that need an ensemble or a KDC are listed with a reason in
exclusions.txt and deselected.
"""

import os
import shlex
import socket
import subprocess
import threading
import time

import pytest
from kazoo.protocol.connection import ConnectionHandler
from kazoo.testing import common

START_TIMEOUT = 60
CONFIG = """\
tickTime=2000
dataDir={data}
clientPort={port}
maxClientCnxns=0
admin.enableServer=false
{more}
"""
SECURITY = """\
secureClientPort={port}
serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory
authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider
ssl.keyStore.location={home}/keystore.jks
ssl.keyStore.password=apassword
ssl.trustStore.location={home}/truststore.jks
ssl.trustStore.password=apassword
"""


def _secure(server: common.ManagedZooKeeper, cfg: str) -> list[str]:
    """Adds kazoo's stores to cfg, and returns the flags for its JAAS file."""
    home = server.working_path
    for store in ("keystore", "truststore"):
        server.ssl_configuration[store].save(f"{home}/{store}.jks", "apassword")
    with open(cfg, "a") as f:
        f.write(SECURITY.format(port=server.secure_client_port, home=home))
    with open(f"{home}/jaas.conf", "w") as f:
        f.write(server.jaas_config or "")
    return [f"-Djava.security.auth.login.config={home}/jaas.conf"]


def _run(self):
    if self.running:
        return
    data = os.path.join(self.working_path, "data")
    os.makedirs(data, exist_ok=True)
    cfg = os.path.join(self.working_path, "zoo.cfg")
    with open(cfg, "w") as f:
        f.write(
            CONFIG.format(
                data=data,
                port=self.client_port,
                more="\n".join(self.configuration_entries),
            )
        )
    flags = ["-Dfile.encoding=UTF-8", "-Dreadonlymode.enabled=true"]
    flags += _secure(self, cfg)
    if os.environ["SUT"].endswith("/apache/server"):
        flags.append("-Dzookeeper.fips-mode=false")  # or it refuses DIGEST-MD5
    env = dict(os.environ)
    env["SERVER_JVMFLAGS"] = " ".join(flags + list(self.java_system_properties))
    log = os.path.join(os.environ["INTEROP_OUT"], f"server-{self.client_port}.log")
    with open(log, "ab") as out:
        self.process = subprocess.Popen(
            shlex.split(os.environ["SUT"]) + [cfg],
            stdin=subprocess.DEVNULL,
            stdout=out,
            stderr=out,
            env=env,
        )
    self._running = True


def _await(server):
    """Waits until the server answers on its client port."""
    deadline = time.monotonic() + START_TIMEOUT
    while True:
        if server.process.poll() is not None:
            raise RuntimeError(f"server ended with {server.process.returncode}")
        try:
            with socket.create_connection((server.host, server.client_port), 1) as s:
                s.sendall(b"srvr")
                if s.makefile("rb").read().startswith(b"Zookeeper version"):
                    return
        except OSError:
            pass
        if time.monotonic() > deadline:
            raise RuntimeError(f"server not up in {START_TIMEOUT} s")
        time.sleep(0.02)


def _start(self):
    for server in self:
        server.run()
    for server in self:
        _await(server)


common.ManagedZooKeeper.run = _run
common.ZookeeperCluster.start = _start


@pytest.fixture(autouse=True)
def _line_up(request):
    """Lets each thread of test_rw_lock line up before the next one starts.

    The test starts a reader and a writer at once and expects the reader to come
    first; nothing in it makes it so, and now and then it does not, on any server.
    """
    if request.node.nodeid.endswith("KazooLockTests::test_rw_lock"):
        make = request.instance.make_thread

        def make_thread(target, args):
            thread = make(target=target, args=args)
            name, lock, _ = args
            start = thread.start

            def start_and_line_up():
                start()
                deadline = time.monotonic() + START_TIMEOUT
                while name not in lock.contenders():
                    assert time.monotonic() < deadline
                    time.sleep(0.01)

            thread.start = start_and_line_up
            return thread

        request.instance.make_thread = make_thread
    yield


@pytest.fixture(autouse=True)
def _keep_barrier_open(request, monkeypatch):
    """Keeps the barrier of test_lock_many_threads open once it has opened.

    A thread that is done takes itself off the barrier's count. A slow thread that
    has not yet seen the full count then waits for ever, on any server.
    """
    if request.node.nodeid.endswith("KazooLockTests::test_lock_many_threads"):
        monkeypatch.setattr(request.module.SleepBarrier, "__exit__", lambda *_: None)


@pytest.fixture(autouse=True)
def _show_free_lock(
    request: pytest.FixtureRequest, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Lets test_lock see that the lock is free before the next contender takes it.

    The test waits for that moment. If it misses it, it waits for ever, on any server.
    """
    if not request.node.nodeid.endswith("KazooLockTests::test_lock"):
        return
    test = request.instance
    test_thread = threading.current_thread()
    holder = None
    was_seen_free = False

    def get_holder(_: object) -> str | None:
        nonlocal was_seen_free
        if holder is None and threading.current_thread() is test_thread:
            was_seen_free = True
            test.condition.notify_all()
        return holder

    def set_holder(_: object, name: str | None) -> None:
        nonlocal holder, was_seen_free
        if name is not None:
            test.condition.wait_for(lambda: was_seen_free, START_TIMEOUT)
        holder = name
        was_seen_free = False

    attribute = property(get_holder, set_holder)
    monkeypatch.setattr(type(test), "active_thread", attribute, raising=False)


@pytest.fixture(autouse=True)
def _authenticate_after_start(request, monkeypatch):
    """Delays the login of test_invalid_sasl_auth until start() has queued a request.

    kazoo reports a connection before it logs in, and the expected AuthFailedError
    comes from start()'s check of the chroot. If the login fails before start()
    wakes up, it raises a timeout instead, on any server.
    """
    if request.node.name == "test_invalid_sasl_auth":
        authenticate = ConnectionHandler._authenticate_with_sasl

        def wait_and_authenticate(connection, *args):
            deadline = time.monotonic() + START_TIMEOUT
            while not connection.client._queue:
                assert time.monotonic() < deadline
                time.sleep(0.01)
            authenticate(connection, *args)

        monkeypatch.setattr(
            ConnectionHandler, "_authenticate_with_sasl", wait_and_authenticate
        )


def _exclusions():
    path = os.path.join(os.path.dirname(__file__), "exclusions.txt")
    with open(path) as f:
        for line in f:
            name, _, reason = line.partition("#")
            if name.strip():
                assert reason.strip(), "exclusion without a reason: " + line
                yield name.strip(), reason.strip()


def pytest_configure(config):
    # Each worker has a server of its own, on a port of its own.
    worker = os.environ.get("PYTEST_XDIST_WORKER", "gw0")
    base = int(os.environ["INTEROP_PORT"])
    os.environ["ZOOKEEPER_PORT_OFFSET"] = str(base + 10 * int(worker[2:]))


def pytest_collection_modifyitems(config, items):
    excluded = dict(_exclusions())
    used = set()
    for item in items:
        name = item.nodeid.split("/")[-1]
        for part in (name, name.rpartition("::")[0], name.split("::")[0]):
            if part in excluded:
                used.add(part)
                item.add_marker(pytest.mark.skip(reason="excluded: " + excluded[part]))
                break
    if not config.option.keyword and used != set(excluded):
        stale = ", ".join(sorted(set(excluded) - used))
        raise pytest.UsageError("exclusions.txt: there is no test " + stale)


def pytest_terminal_summary(terminalreporter):
    if os.environ.get("PYTEST_XDIST_WORKER"):
        return
    n = {k: len(v) for k, v in terminalreporter.stats.items()}
    with open(os.path.join(os.environ["INTEROP_OUT"], "summary"), "w") as f:
        failed = n.get("failed", 0) + n.get("error", 0)
        f.write(
            f"{n.get('passed', 0)} passed, {failed} failed, {n.get('skipped', 0)} skipped\n"
        )
