// SPDX-License-Identifier: Apache-2.0

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.jar.JarOutputStream;
import java.util.jar.Manifest;
import org.apache.storm.Config;
import org.apache.storm.StormSubmitter;
import org.apache.storm.generated.LogConfig;
import org.apache.storm.generated.LogLevel;
import org.apache.storm.generated.LogLevelAction;
import org.apache.storm.spout.SpoutOutputCollector;
import org.apache.storm.task.TopologyContext;
import org.apache.storm.topology.BasicOutputCollector;
import org.apache.storm.topology.OutputFieldsDeclarer;
import org.apache.storm.topology.TopologyBuilder;
import org.apache.storm.topology.base.BaseBasicBolt;
import org.apache.storm.topology.base.BaseRichSpout;
import org.apache.storm.tuple.Fields;
import org.apache.storm.tuple.Tuple;
import org.apache.storm.utils.NimbusClient;
import org.apache.storm.utils.Utils;

/** A unit is a tuple that a topology has processed, and the level of a logger, which Nimbus keeps in ZooKeeper. */
public class Client extends Workload {
    static final String TOPOLOGY = "ledger";
    private static final Path UNITS = SHARED.resolve("units");

    private final Map<String, Object> config = Utils.readStormConfig();

    public static void main(String[] args) throws Exception {
        // The worker gets this class path, so the topology's jar can be empty.
        new JarOutputStream(Files.newOutputStream(Path.of("empty.jar")), new Manifest()).close();
        System.setProperty("storm.jar", "empty.jar");
        Map<String, Object> settings = Map.of(Config.TOPOLOGY_CLASSPATH, System.getProperty("java.class.path"));

        TopologyBuilder topology = new TopologyBuilder();
        topology.setSpout("inbox", new Spout());
        topology.setBolt("ledger", new Bolt()).shuffleGrouping("inbox");
        StormSubmitter.submitTopology(TOPOLOGY, settings, topology.createTopology());
        new Client().run();
    }

    @Override
    void perform(String unit) throws Exception {
        Inbox.deliver(unit);
        LogLevel level = new LogLevel(LogLevelAction.UPDATE);
        level.set_target_log_level("WARN");
        LogConfig change = new LogConfig();
        change.put_to_named_logger_level(unit, level);
        try (NimbusClient leader = NimbusClient.Builder.withConf(config).build()) {
            leader.getClient().setLogConfig(topologyId(leader), change);
        }
    }

    @Override
    Collection<String> stored() throws Exception {
        try (NimbusClient leader = NimbusClient.Builder.withConf(config).build()) {
            var loggers = leader.getClient().getLogConfig(topologyId(leader)).get_named_logger_level();
            return lines(UNITS).stream().filter(loggers::containsKey).toList();
        }
    }

    private static String topologyId(NimbusClient leader) throws Exception {
        return leader.getClient().getTopologySummaryByName(TOPOLOGY).get_id();
    }

    public static class Spout extends BaseRichSpout {
        private final Set<Object> emitted = new HashSet<>();
        private SpoutOutputCollector collector;

        @Override
        public void open(Map<String, Object> config, TopologyContext context, SpoutOutputCollector collector) {
            this.collector = collector;
        }

        @Override
        public void nextTuple() {
            for (String unit : Inbox.waiting()) {
                if (emitted.add(unit)) {
                    collector.emit(List.of(unit), unit);
                }
            }
        }

        @Override
        public void ack(Object unit) {
            try {
                Inbox.acknowledge((String) unit);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        @Override
        public void fail(Object unit) {
            emitted.remove(unit);
        }

        @Override
        public void declareOutputFields(OutputFieldsDeclarer declarer) {
            declarer.declare(new Fields("unit"));
        }
    }

    public static class Bolt extends BaseBasicBolt {
        @Override
        public void execute(Tuple tuple, BasicOutputCollector collector) {
            try {
                append(UNITS, tuple.getString(0));
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        @Override
        public void declareOutputFields(OutputFieldsDeclarer declarer) {}
    }
}
