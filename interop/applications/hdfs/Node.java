// SPDX-License-Identifier: Apache-2.0

import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.hadoop.hdfs.HdfsConfiguration;
import org.apache.hadoop.hdfs.server.namenode.NameNode;
import org.apache.hadoop.hdfs.server.namenode.ha.BootstrapStandby;
import org.apache.hadoop.hdfs.tools.DFSZKFailoverController;
import org.apache.hadoop.metrics2.lib.DefaultMetricsSystem;
import org.apache.hadoop.util.ExitUtil;

/**
 * A Node runs a NameNode and its failover controller (ZKFC) in one JVM, so killing it resembles a host crash.
 * On its first start, it creates the file system if the argument is "format", or else copies the other NameNode's image.
 */
public class Node {
    private static final Path FORMATTED = Workload.SHARED.resolve("formatted");

    public static void main(String[] args) throws Exception {
        // The threads of a half-started NameNode would keep the JVM alive.
        Thread.currentThread().setUncaughtExceptionHandler((thread, e) -> ExitUtil.terminate(1, e));
        // Formatting registers the same metrics as the NameNode, which only this mode allows.
        DefaultMetricsSystem.setMiniClusterMode(true);
        // The NameNode's HTTP server needs these on the class path, and the jar omits them.
        Files.createDirectories(Path.of("webapps/hdfs"));
        Files.createDirectories(Path.of("webapps/static"));

        if (Files.exists(Path.of("data/dfs/name/current"))) {
            NameNode.createNameNode(new String[0], new HdfsConfiguration());
        } else if (args.length > 0 && args[0].equals("format")) {
            startFirst();
        } else {
            startSecond();
        }
        DFSZKFailoverController.main(new String[0]);
    }

    private static void startFirst() throws Exception {
        NameNode.format(new HdfsConfiguration());
        var controller = DFSZKFailoverController.create(new HdfsConfiguration());
        check("formatZK", controller.run(new String[] {"-formatZK", "-nonInteractive"}));
        NameNode.createNameNode(new String[0], new HdfsConfiguration());
        Files.createFile(FORMATTED);
    }

    private static void startSecond() throws Exception {
        while (!Files.exists(FORMATTED)) {
            Thread.sleep(100);
        }
        check("bootstrapStandby", BootstrapStandby.run(new String[] {"-nonInteractive"}, new HdfsConfiguration()));
        NameNode.createNameNode(new String[0], new HdfsConfiguration());
    }

    private static void check(String command, int status) {
        if (status != 0) {
            throw new IllegalStateException(command + " failed with status " + status);
        }
    }
}
