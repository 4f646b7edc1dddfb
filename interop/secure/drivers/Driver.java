// SPDX-License-Identifier: Apache-2.0

import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.util.concurrent.CompletableFuture;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.WatchedEvent;
import org.apache.zookeeper.Watcher.Event.EventType;
import org.apache.zookeeper.Watcher.Event.KeeperState;
import org.apache.zookeeper.ZooKeeper;

/** The driver of the Java client. See driver_test.go. */
public class Driver {
    private static final int NO_NODE = Code.NONODE.intValue();

    // The first event may arrive before the constructor returns.
    private static final CompletableFuture<ZooKeeper> client = new CompletableFuture<>();

    public static void main(String[] args) throws Exception {
        System.setProperty("zookeeper.client.secure", "true");
        System.setProperty("zookeeper.clientCnxnSocket", "org.apache.zookeeper.ClientCnxnSocketNetty");
        System.setProperty("zookeeper.ssl.trustStore.location", args[2]);
        System.setProperty("zookeeper.ssl.keyStore.location", args[3]);
        client.complete(new ZooKeeper(args[0], Integer.parseInt(args[1]) * 1000, Driver::onEvent));
        new BufferedReader(new InputStreamReader(System.in)).lines().forEach(line -> submit(line.split(" ")));
        System.exit(0);
    }

    private static void submit(String[] words) {
        ZooKeeper zk = client.join();
        String verb = words[0];
        String path = words[1];
        if (verb.equals("watch")) {
            zk.exists(path, true, (rc, p, c, s) -> report(rc == NO_NODE ? 0 : rc, "watching " + p), null);
        } else if (verb.equals("get")) {
            zk.getData(path, false, (rc, p, c, data, s) -> report(rc, "read " + p + " " + text(data)), null);
        } else {
            zk.setData(path, words[2].getBytes(), -1, (rc, p, c, s) -> report(rc, "wrote " + p), null);
        }
    }

    private static void onEvent(WatchedEvent event) {
        if (event.getType() == EventType.NodeCreated) {
            System.out.println("created " + event.getPath());
        } else if (event.getType() == EventType.NodeDataChanged) {
            System.out.println("changed " + event.getPath());
        } else if (event.getState() == KeeperState.SyncConnected) {
            System.out.println("connected " + Long.toHexString(client.join().getSessionId()));
        }
    }

    private static void report(int rc, String success) {
        System.out.println(rc == 0 ? success : "error " + Code.get(rc));
    }

    private static String text(byte[] data) {
        return data == null ? "" : new String(data);
    }
}
