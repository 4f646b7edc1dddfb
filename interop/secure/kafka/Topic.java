// SPDX-License-Identifier: Apache-2.0

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Topic BROKER TOPIC MESSAGE appends a message to a topic and prints all of its messages. */
public class Topic {
    public static void main(String[] args) throws Exception {
        Map<String, Object> config = Map.of("bootstrap.servers", args[0], "auto.offset.reset", "earliest");
        long last;
        try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
            last = producer.send(new ProducerRecord<>(args[1], args[2])).get().offset();
        }
        try (var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
            consumer.assign(List.of(new TopicPartition(args[1], 0)));
            List<String> messages = new ArrayList<>();
            while (messages.size() <= last) {
                consumer.poll(Duration.ofSeconds(1)).forEach(r -> messages.add(r.value()));
            }
            System.out.println("result: " + String.join(" ", messages));
        }
    }
}
