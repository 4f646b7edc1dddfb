// SPDX-License-Identifier: Apache-2.0

import java.util.Arrays;
import java.util.Random;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.stream.Collectors;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.Watcher.Event.KeeperState;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.client.ZKClientConfig;

/**
 * The probe of the Java client. Each argument is one client: a line with the server's address, and
 * a line for each property. The probe prints a result for each.
 */
public class Probe {
    public static void main(String[] clients) throws Exception {
        // The clients run at once, because each waits a second or two before it reconnects.
        var threads = Executors.newCachedThreadPool();
        try {
            for (var result : Arrays.stream(clients).map(c -> threads.submit(() -> run(c))).toList()) {
                System.out.println("result: " + result.get());
            }
        } finally {
            threads.shutdownNow();
        }
        System.exit(0);
    }

    private static String run(String client) throws Exception {
        String[] lines = client.split("\n");
        ZKClientConfig config = new ZKClientConfig();
        Arrays.stream(lines).skip(1).map(l -> l.split("=", 2)).forEach(p -> config.setProperty(p[0], p[1]));
        BlockingQueue<KeeperState> states = new LinkedBlockingQueue<>();
        try {
            return probe(new ZooKeeper(lines[0], 40_000, e -> states.add(e.getState()), config), states);
        } catch (KeeperException e) {
            return e.code().toString();
        }
    }

    private static String probe(ZooKeeper zk, BlockingQueue<KeeperState> states) throws Exception {
        byte[] data = new byte[300_000]; // many TLS records
        new Random(1).nextBytes(data);
        String path = zk.create("/java-", data, ZooDefs.Ids.CREATOR_ALL_ACL, CreateMode.EPHEMERAL_SEQUENTIAL);

        // Identities belong to a connection, so the client must prove them again.
        zk.getTestable().closeSocket();
        zk.sync(path, (code, p, context) -> {}, null); // or the client would notice only at its next ping
        await(states, KeeperState.Disconnected);
        await(states, KeeperState.SyncConnected);
        if (!Arrays.equals(data, zk.getData(path, false, null))) {
            return "the data has changed";
        }
        return zk.getACL(path, null).stream()
                .map(a -> a.getId().getScheme() + ":" + a.getId().getId())
                .sorted()
                .collect(Collectors.joining(" "));
    }

    private static void await(BlockingQueue<KeeperState> states, KeeperState want) throws InterruptedException {
        KeeperState got;
        do {
            got = states.take();
        } while (got != want);
    }
}
