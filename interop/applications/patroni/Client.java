// SPDX-License-Identifier: Apache-2.0

import java.io.IOException;
import java.util.Set;
import java.util.stream.Collectors;

/** A unit is a committed row in each table. */
public class Client extends Ledgers {
    private static final String PRIMARY = "host=pg1,pg2 target_session_attrs=read-write";

    public static void main(String[] args) throws Exception {
        new Client().run();
    }

    @Override
    void create(String table) throws Exception {
        query(PRIMARY, "CREATE TABLE IF NOT EXISTS " + table + " (unit text)");
    }

    @Override
    void drop(String table) throws Exception {
        query(PRIMARY, "DROP TABLE " + table);
    }

    @Override
    void write(String table, String unit) throws Exception {
        query(PRIMARY, "INSERT INTO %s VALUES ('%s')".formatted(table, unit));
    }

    @Override
    Set<String> read(String table) throws Exception {
        Set<String> units = query("host=pg1", "TABLE " + table);
        units.retainAll(query("host=pg2", "TABLE " + table));
        return units;
    }

    private static Set<String> query(String server, String sql) throws Exception {
        String target = server + " user=postgres connect_timeout=10";
        Process psql = new ProcessBuilder("psql", "--no-psqlrc", "--no-align", "--tuples-only", "--command", sql, target)
                .redirectErrorStream(true)
                .start();
        String output = new String(psql.getInputStream().readAllBytes());
        if (psql.waitFor() != 0) {
            throw new IOException(output);
        }
        return output.lines().collect(Collectors.toSet());
    }
}
