// SPDX-License-Identifier: Apache-2.0

import java.util.Scanner;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.SynchronousQueue;
import java.util.stream.Collectors;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.atomic.*;
import org.apache.curator.framework.recipes.barriers.*;
import org.apache.curator.framework.recipes.leader.*;
import org.apache.curator.framework.recipes.locks.*;
import org.apache.curator.framework.recipes.nodes.GroupMember;
import org.apache.curator.framework.recipes.queue.*;
import org.apache.curator.framework.state.ConnectionState;
import org.apache.curator.retry.RetryOneTime;
import org.apache.curator.x.discovery.*;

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
            default -> {
                return DataRecipes.answer(client, words);
            }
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
            case "semaphore-mutex" -> new Locker(new InterProcessSemaphoreMutex(client, path));
            case "selector" -> select(path);
            case "latch" -> {
                var latch = new LeaderLatch(client, path, "curator");
                latch.start();
                latch.await();
                yield latch;
            }
            case "barrier" -> {
                var barrier = new DistributedBarrier(client, path);
                barrier.waitOnBarrier();
                barrier.setBarrier();
                yield barrier::removeBarrier;
            }
            case "double-barrier" -> {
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

/** The verbs of data_test.go and cache_test.go. */
class DataRecipes {
    static Consumer consumer;
    static GroupMember group;

    static Object answer(CuratorFramework client, String[] words) throws Exception {
        switch (words[0]) {
            case "store" -> client.create().orSetData().creatingParentsIfNeeded().forPath(words[1], words[2].getBytes());
            case "put" -> put(queue(client, null, words[1], words[2]), words[3], Integer.parseInt(words[4]));
            case "consume" -> queue(client, consumer = new Consumer(), words[1], words[2]);
            case "take" -> {
                return consumer.items.take();
            }
            case "ack" -> consumer.acks.put("");
            case "increment" -> {
                var retry = new RetryOneTime(100);
                DistributedAtomicNumber<?> counter = words[1].equals("64")
                    ? new DistributedAtomicLong(client, words[2], retry) : new DistributedAtomicInteger(client, words[2], retry);
                return counter.increment().postValue();
            }
            case "enrol" -> (group = new GroupMember(client, words[1], words[2], new byte[0])).start();
            case "members" -> {
                return String.join(" ", new TreeSet<>(group.getCurrentMembers().keySet()));
            }
            case "register" -> registry(client, words[1]).registerService(
                ServiceInstance.<String>builder().name(words[2]).address("peer").port(81).payload("green").build());
            case "discover" -> {
                return registry(client, words[1]).queryForInstances(words[2]).stream()
                    .map(i -> i.buildUriSpec() + " " + i.getPayload() + " " + i.isEnabled()).collect(Collectors.joining(" "));
            }
            default -> throw new IllegalArgumentException(words[0]);
        }
        return "";
    }

    static ServiceDiscovery<String> registry(CuratorFramework client, String path) {
        return ServiceDiscoveryBuilder.builder(String.class).client(client).basePath(path).build();
    }

    static QueueBase<String> queue(CuratorFramework client, Consumer consumer, String kind, String path) throws Exception {
        var builder = QueueBuilder.builder(client, consumer, new Text(), path).lockPath(path + "-locks").putInBackground(false);
        QueueBase<String> queue = switch (kind) {
            case "priority" -> builder.buildPriorityQueue(0);
            case "delay" -> builder.buildDelayQueue();
            case "id" -> builder.buildIdQueue();
            default -> builder.buildQueue();
        };
        queue.start();
        return queue;
    }

    static void put(QueueBase<String> queue, String item, int rank) throws Exception {
        if (queue instanceof DistributedPriorityQueue<String> q) {
            q.put(item, rank);
        } else if (queue instanceof DistributedDelayQueue<String> q) {
            q.put(item, rank);
        } else if (queue instanceof DistributedIdQueue<String> q) {
            q.put(item, Integer.toString(rank));
        } else {
            ((DistributedQueue<String>) queue).put(item);
        }
        queue.close();
    }

    /** Holds each item until "ack". */
    static class Consumer implements QueueConsumer<String> {
        final SynchronousQueue<String> items = new SynchronousQueue<>(), acks = new SynchronousQueue<>();

        public void consumeMessage(String item) throws InterruptedException {
            items.put(item);
            acks.take();
        }

        public void stateChanged(CuratorFramework client, ConnectionState state) {}
    }

    static class Text implements QueueSerializer<String> {
        public byte[] serialize(String item) {
            return item.getBytes();
        }

        public String deserialize(byte[] data) {
            return new String(data);
        }
    }
}
