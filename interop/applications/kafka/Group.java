// SPDX-License-Identifier: Apache-2.0

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.serialization.StringDeserializer;

/** A Group is a consumer group with one member. It ends the workload if Kafka forgets a committed offset. */
final class Group {
    private static final Path RECEIVED = Path.of("received");
    private static final Path COMMITTED = Path.of("committed");

    private final KafkaConsumer<String, String> consumer;

    Group(String topic) {
        var config = new HashMap<>(Client.CONFIG);
        config.put("group.id", "shop");
        config.put("session.timeout.ms", 10000); // a restart waits for the old member to time out
        config.put("auto.offset.reset", "earliest");
        config.put("enable.auto.commit", false);
        config.put("metadata.max.age.ms", 1000); // to notice new partitions
        consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
        consumer.subscribe(List.of(topic));
    }

    /** Consumes and commits some more messages, and returns all that the group has ever received. */
    List<String> consume() throws IOException {
        var records = consumer.poll(Duration.ofMillis(200));
        List<String> committed = Workload.lines(COMMITTED);
        for (var record : records) {
            if (committed.contains(record.value())) {
                System.out.println("The group received a committed message again: " + record);
                System.exit(1);
            }
            Workload.append(RECEIVED, record.value());
        }
        if (!records.isEmpty()) {
            consumer.commitSync();
        }
        for (var record : records) {
            Workload.append(COMMITTED, record.value());
        }
        return Workload.lines(RECEIVED);
    }
}
