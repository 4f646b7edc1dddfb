// SPDX-License-Identifier: Apache-2.0

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/** A unit is an insert of 20 rows into each replicated table. The table "quorum" is written with insert_quorum. */
public class Client extends Ledgers {
    static final List<String> REPLICAS = List.of("ch1", "ch2");
    private static final int ROWS = 20;

    private final HttpClient http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    public static void main(String[] args) throws Exception {
        new Client().run();
    }

    @Override
    void create(String table) throws Exception {
        for (String replica : REPLICAS) {
            query(replica, "", """
                    CREATE TABLE IF NOT EXISTS %1$s (unit String, row UInt32)
                    ENGINE = ReplicatedMergeTree('/clickhouse/tables/%1$s', '{replica}') ORDER BY (unit, row)
                    """.formatted(table));
        }
    }

    @Override
    void drop(String table) throws Exception {
        for (String replica : REPLICAS) {
            query(replica, "", "DROP TABLE " + table);
        }
    }

    @Override
    void write(String table, String unit) throws Exception {
        String settings = table.equals("quorum") ? "insert_quorum=2&insert_quorum_timeout=10000" : "";
        String insert = "INSERT INTO %s SELECT '%s', number FROM numbers(%d)".formatted(table, unit, ROWS);
        int number = Integer.parseInt(unit.substring("unit".length()));
        query(REPLICAS.get(number % 2), settings, insert);
        if (number % 5 == 0) {
            // The other replica must recognize the duplicate by its checksum in ZooKeeper.
            query(REPLICAS.get((number + 1) % 2), settings, insert);
        }
    }

    /** Omits a unit that has too few or too many rows. */
    @Override
    Set<String> read(String table) throws Exception {
        String select = "SELECT unit FROM %s GROUP BY unit HAVING count() = %d".formatted(table, ROWS);
        Set<String> first = query(REPLICAS.get(0), "", select).lines().collect(Collectors.toSet());
        return query(REPLICAS.get(1), "", select).lines().filter(first::contains).collect(Collectors.toSet());
    }

    String query(String replica, String settings, String sql) throws Exception {
        var request = HttpRequest.newBuilder(URI.create("http://" + replica + ":8123/?" + settings))
                .timeout(Duration.ofSeconds(90))
                .POST(HttpRequest.BodyPublishers.ofString(sql))
                .build();
        var response = http.send(request, HttpResponse.BodyHandlers.ofString());
        if (response.statusCode() != 200) {
            throw new IOException(replica + ": " + response.body());
        }
        return response.body();
    }
}
