// SPDX-License-Identifier: Apache-2.0

import java.util.Scanner;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.barriers.DistributedDoubleBarrier;
import org.apache.curator.framework.recipes.leader.*;
import org.apache.curator.framework.recipes.locks.*;
import org.apache.curator.retry.RetryOneTime;

/** Uses Curator's recipes as the lines of standard input say. See harness_test.go. */
public class CuratorPeer {
    static CuratorFramework client;
    static CompletableFuture<Void> entered, mayLeave;
    static FutureTask<Void> member;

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
            case "connect" -> connect(words[1]);
            case "join" -> join(words[1], words[2]);
            case "await" -> entered.get();
            case "inside" -> {
                return entered.isDone();
            }
            case "leave" -> {
                mayLeave.complete(null);
                member.get();
            }
            default -> throw new IllegalArgumentException(words[0]);
        }
        return "";
    }

    static void connect(String address) throws Exception {
        if (client != null) {
            client.close();
        }
        client = CuratorFrameworkFactory.newClient(address, new RetryOneTime(100));
        client.start();
        client.blockUntilConnected();
    }

    /** Enters a recipe on another thread, and stays inside until "leave". */
    static void join(String kind, String path) {
        entered = new CompletableFuture<>();
        mayLeave = new CompletableFuture<>();
        member = new FutureTask<>(() -> {
            try (var held = enter(kind, path)) {
                entered.complete(null);
                return mayLeave.get();
            }
        });
        new Thread(member).start();
    }

    static AutoCloseable enter(String kind, String path) throws Exception {
        return switch (kind) {
            case "lock" -> new Locker(new InterProcessMutex(client, path));
            case "read" -> new Locker(new InterProcessReadWriteLock(client, path).readLock());
            case "write" -> new Locker(new InterProcessReadWriteLock(client, path).writeLock());
            case "semaphore" -> new InterProcessSemaphoreV2(client, path, 2).acquire();
            case "selector" -> select(path);
            case "latch" -> {
                var latch = new LeaderLatch(client, path, "curator");
                latch.start();
                latch.await();
                yield latch;
            }
            case "barrier" -> {
                var barrier = new DistributedDoubleBarrier(client, path, 2);
                barrier.enter();
                yield barrier::leave;
            }
            default -> throw new IllegalArgumentException(kind);
        };
    }

    static LeaderSelector select(String path) throws Exception {
        var selector = new LeaderSelector(client, path, new LeaderSelectorListenerAdapter() {
            @Override
            public void takeLeadership(CuratorFramework unused) throws Exception {
                entered.complete(null);
                Thread.sleep(Long.MAX_VALUE); // until close interrupts it
            }
        });
        selector.start();
        entered.get();
        return selector;
    }
}
