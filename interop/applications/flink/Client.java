// SPDX-License-Identifier: Apache-2.0

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.flink.api.common.state.CheckpointListener;
import org.apache.flink.client.program.rest.RestClusterClient;
import org.apache.flink.configuration.GlobalConfiguration;
import org.apache.flink.streaming.api.checkpoint.ListCheckpointed;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.functions.sink.SinkFunction;
import org.apache.flink.streaming.api.functions.source.SourceFunction;

/** A unit is a record in the state of a job. It is acknowledged once ZooKeeper points to a checkpoint with it. */
public class Client extends Workload {
    private static final Path LAST_CHECKPOINT = SHARED.resolve("last-checkpoint");
    private static final Path END_OF_INPUT = SHARED.resolve("end-of-input");

    public static void main(String[] args) throws Exception {
        if (isFirstStart()) {
            submitJob();
        }
        new Client().run();
    }

    private static void submitJob() throws Exception {
        var config = GlobalConfiguration.loadConfiguration(".");
        var job = new StreamExecutionEnvironment(config);
        job.addSource(new Source()).addSink(new Sink());
        try (var cluster = new RestClusterClient<>(config, "default")) {
            cluster.submitJob(job.getStreamGraph().getJobGraph()).get();
        }
    }

    @Override
    void perform(String unit) throws Exception {
        Inbox.deliver(unit);
    }

    @Override
    Collection<String> stored() throws Exception {
        return lines(LAST_CHECKPOINT);
    }

    public static class Source implements SourceFunction<String> {
        private volatile boolean cancelled;

        @Override
        public void run(SourceContext<String> context) throws InterruptedException {
            while (!cancelled && !Files.exists(END_OF_INPUT)) {
                synchronized (context.getCheckpointLock()) {
                    Inbox.waiting().forEach(context::collect);
                }
                Thread.sleep(100);
            }
        }

        @Override
        public void cancel() {
            cancelled = true;
        }
    }

    /** The Sink never reads its own file. After a restart it has only what Flink restores. */
    public static class Sink implements SinkFunction<String>, ListCheckpointed<String>, CheckpointListener {
        private final Set<String> units = new HashSet<>();
        private final Map<Long, List<String>> pending = new HashMap<>();

        @Override
        public void invoke(String unit, Context context) {
            units.add(unit);
        }

        @Override
        public List<String> snapshotState(long checkpoint, long timestamp) {
            pending.put(checkpoint, List.copyOf(units));
            return pending.get(checkpoint);
        }

        @Override
        public void restoreState(List<String> state) {
            units.addAll(state);
        }

        @Override
        public void notifyCheckpointComplete(long checkpoint) throws Exception {
            List<String> safe = pending.remove(checkpoint);
            if (safe == null) {
                return; // the checkpoint is from before a restart
            }
            replace(LAST_CHECKPOINT, safe);
            for (String unit : safe) {
                Inbox.acknowledge(unit);
            }
        }
    }
}
