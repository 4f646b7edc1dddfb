// SPDX-License-Identifier: Apache-2.0

import java.util.concurrent.*;
import org.apache.zookeeper.*;
import org.junit.jupiter.api.*;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Example tests for the JUnit extension of docs/develop/temporary.md. */
class WorkerTest {
    @RegisterExtension static final Paddock zookeeper = new Paddock();

    @BeforeAll
    static void configure() throws Exception {
        try (var client = new ZooKeeper(zookeeper.address, 30_000, event -> {})) {
            client.create("/config", null, ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
        }
    }

    @Test
    void restart() throws Exception {
        zookeeper.restart();

        try (var client = new ZooKeeper(zookeeper.address, 30_000, event -> {})) {
            Assertions.assertNotNull(client.exists("/config", false));
        }
    }

    @Test
    void expiry() throws Exception {
        var expired = new CountDownLatch(1);
        try (var client = new ZooKeeper(zookeeper.address, 30_000, event -> {
            if (event.getState() == Watcher.Event.KeeperState.Expired) expired.countDown();
        })) {
            client.create("/worker", null, ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.EPHEMERAL);

            zookeeper.expire(client.getSessionId());

            Assertions.assertTrue(expired.await(30, TimeUnit.SECONDS));
        }
    }
}
