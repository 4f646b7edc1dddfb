// SPDX-License-Identifier: Apache-2.0

import java.util.Map;
import java.util.Queue;
import java.util.Scanner;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.FutureTask;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.leader.LeaderLatch;
import org.apache.curator.framework.recipes.leader.LeaderLatchListener;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.retry.RetryForever;

/** Clients with sessions of 4 s that compete for locks and latches. See failover_test.go. */
public class CuratorRivals {
    static final Map<String, CuratorFramework> clients = new TreeMap<>();
    static final Queue<String> events = new ConcurrentLinkedQueue<>();

    public static void main(String[] args) {
        for (var lines = new Scanner(System.in); lines.hasNextLine(); ) {
            try {
                System.out.println("ok " + answer(lines.nextLine().split(" ")));
            } catch (Exception e) {
                System.out.println("error " + e);
            }
        }
        System.exit(0);
    }

    static Object answer(String[] words) throws Exception {
        switch (words[0]) {
            case "compete" -> compete(words[1], words[2], words[3]);
            case "write" -> background(() -> {
                for (var client = clients.get(words[1]); ; Thread.sleep(50)) {
                    client.setData().forPath(words[2]);
                }
            });
            case "session" -> {
                var zk = clients.get(words[1]).getZookeeperClient().getZooKeeper();
                return zk.getSessionId() + "/" + zk.getSessionTimeout();
            }
            case "events" -> {
                return String.join(" ", events);
            }
            default -> throw new IllegalArgumentException(words[0]);
        }
        return "";
    }

    /** Starts a client that stays with one server, and asks for the lock and the latch below path. */
    static void compete(String name, String address, String path) throws Exception {
        var client = CuratorFrameworkFactory.builder().connectString(address).ensembleTracker(false)
            .sessionTimeoutMs(4000).connectionTimeoutMs(4000).retryPolicy(new RetryForever(100)).build();
        client.getConnectionStateListenable().addListener((unused, state) -> events.add(name + ":" + state));
        client.start();
        client.blockUntilConnected();
        clients.put(name, client);

        var latch = new LeaderLatch(client, path + "/latch");
        latch.addListener(new LeaderLatchListener() {
            public void isLeader() {
                events.add(name + ":leads");
            }

            public void notLeader() {
                events.add(name + ":resigns");
            }
        });
        latch.start();
        background(() -> {
            new InterProcessMutex(client, path + "/lock").acquire();
            return events.add(name + ":locks");
        });
    }

    static void background(Callable<Object> task) {
        new Thread(new FutureTask<>(task)).start();
    }
}
