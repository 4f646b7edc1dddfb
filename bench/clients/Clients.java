// SPDX-License-Identifier: Apache-2.0

import java.util.ArrayList;
import java.util.List;
import java.util.Scanner;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.LongAdder;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.retry.RetryOneTime;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZooKeeper;

/** Reads loads as "mode operation n milliseconds", and prints the operations in a second for each. */
public class Clients {
    static final String PATH = "/clients";
    static final byte[] VALUE = new byte[100];

    public static void main(String[] args) throws Exception {
        ZooKeeper zk = new ZooKeeper(args[0], 30_000, event -> {});
        List<InterProcessMutex> locks = new ArrayList<>();
        for (Scanner in = new Scanner(System.in); in.hasNext(); ) {
            String mode = in.next();
            boolean get = in.next().equals("get");
            int n = in.nextInt();
            while (mode.equals("curator") && locks.size() < n) {
                CuratorFramework curator = CuratorFrameworkFactory.newClient(args[0], new RetryOneTime(100));
                curator.start();
                locks.add(new InterProcessMutex(curator, PATH));
            }
            Round round = new Round(n, in.nextLong());
            for (int i = 0; i < n; i++) {
                switch (mode) {
                    case "callbacks" -> round.chain(zk, get);
                    case "threads" -> round.thread(get ? () -> zk.getData(PATH, false, null) : () -> zk.setData(PATH, VALUE, -1));
                    case "curator" -> {
                        InterProcessMutex lock = locks.get(i);
                        round.thread(() -> {
                            lock.acquire();
                            lock.release();
                        });
                    }
                    default -> throw new IllegalArgumentException(mode);
                }
            }
            System.out.println(round.rate());
        }
        System.exit(0);
    }

    static void fail(Exception e) {
        e.printStackTrace();
        System.exit(1);
    }

    interface Step {
        void run() throws Exception;
    }

    /** A round counts steps only once all its workers have started, because a thread starts slowly. */
    static class Round {
        final LongAdder steps = new LongAdder();
        final CountDownLatch running;
        final long millis;
        volatile boolean over;

        Round(int workers, long millis) {
            this.running = new CountDownLatch(workers);
            this.millis = millis;
        }

        double rate() throws InterruptedException {
            long before = steps.sum(), begun = System.nanoTime();
            Thread.sleep(millis);
            double rate = (steps.sum() - before) * 1e9 / (System.nanoTime() - begun);
            over = true;
            running.await();
            return rate;
        }

        void thread(Step step) {
            new Thread(() -> {
                try {
                    for (; !over; steps.increment()) {
                        step.run();
                    }
                } catch (Exception e) {
                    fail(e);
                }
                running.countDown();
            }).start();
        }

        /** Starts a call whose callback starts the next. */
        void chain(ZooKeeper zk, boolean get) {
            if (over) {
                running.countDown();
            } else if (get) {
                zk.getData(PATH, false, (code, path, ctx, data, stat) -> answered(zk, get, code), null);
            } else {
                zk.setData(PATH, VALUE, -1, (code, path, ctx, stat) -> answered(zk, get, code), null);
            }
        }

        void answered(ZooKeeper zk, boolean get, int code) {
            if (code != 0) {
                fail(KeeperException.create(KeeperException.Code.get(code)));
            }
            steps.increment();
            chain(zk, get);
        }
    }
}
