// SPDX-License-Identifier: Apache-2.0

import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TopicExistsException;
import org.apache.kafka.common.serialization.StringSerializer;

/** Topics is the workload of the recovery drills. A ledger is a topic on both brokers, with a message per unit in each partition. */
public class Topics extends Ledgers {
    private static final int PARTITIONS = 6;
    /** A reassignment leaves this partition with one replica, so that it can move between two brokers. */
    private static final TopicPartition MOVED = new TopicPartition("orders", 1);
    /** This topic's messages are older than the default retention, so Kafka deletes them if its setting is lost. */
    private static final String ARCHIVE = "archive";

    private final Group group = new Group("orders");
    private final Admin admin = Admin.create(Client.CONFIG);
    private final KafkaProducer<String, String> producer =
            new KafkaProducer<>(Client.CONFIG, new StringSerializer(), new StringSerializer());

    /** The arguments name changes to make before the work begins. */
    public static void main(String[] args) throws Exception {
        Topics topics = new Topics();
        for (String change : args) {
            topics.change(change);
        }
        topics.run();
    }

    private void change(String change) throws Exception {
        switch (change) {
            case "move-to-1" -> moveTo(1);
            case "move-to-2" -> moveTo(2);
            case "enlarge" -> admin.createPartitions(Map.of("orders", NewPartitions.increaseTo(PARTITIONS + 3))).all().get();
            case "recreate" -> {
                drop("carts");
                Files.delete(writtenTo("carts"));
                create("carts", PARTITIONS - 3);
            }
            default -> throw new IllegalArgumentException(change);
        }
    }

    private void moveTo(int broker) throws Exception {
        var replicas = new NewPartitionReassignment(List.of(broker));
        admin.alterPartitionReassignments(Map.of(MOVED, Optional.of(replicas))).all().get();
        while (!admin.listPartitionReassignments().reassignments().get().isEmpty()) {
            Thread.sleep(100);
        }
    }

    @Override
    void create(String topic) throws Exception {
        create(topic, PARTITIONS);
    }

    private void create(String topic, int partitions) throws Exception {
        Map<Integer, List<Integer>> replicas = new HashMap<>();
        for (int p = 0; p < partitions; p++) {
            replicas.put(p, List.of(1, 2));
        }
        Map<String, String> settings = topic.equals(ARCHIVE) ? Map.of("retention.ms", "-1") : Map.of();
        while (true) {
            try {
                admin.createTopics(List.of(new NewTopic(topic, replicas).configs(settings))).all().get();
                return;
            } catch (ExecutionException e) {
                if (!(e.getCause() instanceof TopicExistsException)) {
                    throw e;
                }
                Thread.sleep(100); // Kafka acknowledges a deletion before it is complete
            }
        }
    }

    @Override
    void drop(String topic) throws Exception {
        admin.deleteTopics(List.of(topic)).all().get();
    }

    @Override
    void write(String topic, String unit) throws Exception {
        int partitions = producer.partitionsFor(topic).size();
        Duration age = topic.equals(ARCHIVE) ? Duration.ofDays(30) : Duration.ZERO;
        Long timestamp = System.currentTimeMillis() - age.toMillis();
        for (int p = 0; p < partitions; p++) {
            producer.send(new ProducerRecord<>(topic, p, timestamp, null, unit + " " + p + " " + partitions)).get();
        }
    }

    /** A consumer sees only the records that all in-sync replicas have. */
    @Override
    Set<String> read(String topic) throws Exception {
        var description = admin.describeTopics(List.of(topic)).allTopicNames().get().get(topic);
        List<TopicPartition> partitions = new ArrayList<>();
        for (var info : description.partitions()) {
            var partition = new TopicPartition(topic, info.partition());
            if (info.isr().size() < 2 && !partition.equals(MOVED)) {
                throw new IllegalStateException("a replica is out of sync: " + description);
            }
            partitions.add(partition);
        }
        Set<String> messages = Client.consume(partitions);
        if (topic.equals("orders")) {
            messages.retainAll(group.consume());
        }
        return completeUnits(messages);
    }

    /** A message has its unit, its partition, and the number of partitions that the unit was written to. */
    private static Set<String> completeUnits(Set<String> messages) {
        Map<String, Integer> counts = new HashMap<>();
        Set<String> units = new HashSet<>();
        for (String message : messages) {
            String[] fields = message.split(" ");
            int count = counts.merge(fields[0], 1, Integer::sum);
            if (count == Integer.parseInt(fields[2])) {
                units.add(fields[0]);
            }
        }
        return units;
    }
}
