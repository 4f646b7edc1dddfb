// SPDX-License-Identifier: Apache-2.0

import java.time.Duration;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** A unit is a record on both brokers, and a new topic, which the controller keeps in ZooKeeper. */
public class Client extends Workload {
    static final Map<String, Object> CONFIG = Map.of("bootstrap.servers", "broker1:9092,broker2:9092");
    private static final TopicPartition LEDGER = new TopicPartition("ledger", 0);

    private final Admin admin = Admin.create(CONFIG);
    private final KafkaProducer<String, String> producer =
            new KafkaProducer<>(CONFIG, new StringSerializer(), new StringSerializer());

    public static void main(String[] args) throws Exception {
        Client client = new Client();
        while (client.admin.describeCluster().nodes().get().size() < 2) {
            Thread.sleep(100);
        }
        client.createTopic(LEDGER.topic(), 2);
        client.run();
    }

    private void createTopic(String name, int replicas) throws Exception {
        admin.createTopics(List.of(new NewTopic(name, 1, (short) replicas))).all().get();
    }

    @Override
    void perform(String unit) throws Exception {
        producer.send(new ProducerRecord<>(LEDGER.topic(), unit)).get();
        createTopic(unit, 1);
    }

    @Override
    Collection<String> stored() throws Exception {
        Set<String> units = consume(List.of(LEDGER));
        units.retainAll(admin.listTopics().names().get());
        return units;
    }

    static Set<String> consume(List<TopicPartition> partitions) {
        Set<String> units = new HashSet<>();
        try (var consumer = new KafkaConsumer<>(CONFIG, new StringDeserializer(), new StringDeserializer())) {
            consumer.assign(partitions);
            consumer.seekToBeginning(partitions);
            var ends = consumer.endOffsets(partitions);
            while (partitions.stream().anyMatch(p -> consumer.position(p) < ends.get(p))) {
                consumer.poll(Duration.ofSeconds(1)).forEach(record -> units.add(record.value()));
            }
        }
        return units;
    }
}
