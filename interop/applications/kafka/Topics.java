// SPDX-License-Identifier: Apache-2.0

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TopicExistsException;
import org.apache.kafka.common.serialization.StringSerializer;

/** Topics is the workload of the recovery drills. A ledger is a topic with one partition on both brokers. */
public class Topics extends Ledgers {
    private final Admin admin = Admin.create(Client.CONFIG);
    private final KafkaProducer<String, String> producer =
            new KafkaProducer<>(Client.CONFIG, new StringSerializer(), new StringSerializer());

    public static void main(String[] args) throws Exception {
        new Topics().run();
    }

    @Override
    void create(String topic) throws Exception {
        while (true) {
            try {
                admin.createTopics(List.of(new NewTopic(topic, Map.of(0, List.of(1, 2))))).all().get();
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
        producer.send(new ProducerRecord<>(topic, unit)).get();
    }

    /** A consumer sees only the records that all in-sync replicas have. */
    @Override
    Set<String> read(String topic) throws Exception {
        var description = admin.describeTopics(List.of(topic)).allTopicNames().get().get(topic);
        if (description.partitions().get(0).isr().size() < 2) {
            throw new IllegalStateException("a replica is out of sync: " + description);
        }
        return Client.consume(new TopicPartition(topic, 0));
    }
}
