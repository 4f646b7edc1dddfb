// SPDX-License-Identifier: Apache-2.0

import java.util.Set;
import java.util.stream.Collectors;

/** Maps is the workload of library.py, which cannot replicate rows. A ledger is a KeeperMap table on both nodes. */
public class Maps extends Client {
    public static void main(String[] args) throws Exception {
        new Maps().run();
    }

    @Override
    void create(String table) throws Exception {
        String create = "CREATE TABLE IF NOT EXISTS %1$s (unit String) ENGINE = KeeperMap('/%1$s') PRIMARY KEY unit";
        for (String node : REPLICAS) {
            query(node, "", create.formatted(table));
        }
    }

    @Override
    void drop(String table) throws Exception {
        for (String node : REPLICAS) {
            query(node, "", "DROP TABLE " + table + " SYNC");
        }
    }

    /** Writes on both nodes, because a node replaces a lost session only for a query. */
    @Override
    void write(String table, String unit) throws Exception {
        for (String node : REPLICAS) {
            query(node, "", "INSERT INTO %s VALUES ('%s')".formatted(table, unit));
        }
    }

    @Override
    Set<String> read(String table) throws Exception {
        return query(REPLICAS.get(0), "", "SELECT unit FROM " + table).lines().collect(Collectors.toSet());
    }
}
