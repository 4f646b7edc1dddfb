// SPDX-License-Identifier: Apache-2.0

import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.apache.hadoop.hbase.NamespaceDescriptor;
import org.apache.hadoop.hbase.TableName;
import org.apache.hadoop.hbase.client.Admin;
import org.apache.hadoop.hbase.client.ColumnFamilyDescriptorBuilder;
import org.apache.hadoop.hbase.client.Connection;
import org.apache.hadoop.hbase.client.ConnectionFactory;
import org.apache.hadoop.hbase.client.Put;
import org.apache.hadoop.hbase.client.ResultScanner;
import org.apache.hadoop.hbase.client.Table;
import org.apache.hadoop.hbase.client.TableDescriptorBuilder;
import org.apache.hadoop.hbase.util.Bytes;

/** A unit is a row, and a new namespace, which the active master publishes in ZooKeeper. */
public class Client extends Workload {
    private static final TableName LEDGER = TableName.valueOf("ledger");
    private static final byte[] FAMILY = Bytes.toBytes("f");

    private final Admin admin;
    private final Table table;

    Client(Connection connection) throws Exception {
        admin = connection.getAdmin();
        if (isFirstStart()) {
            var family = ColumnFamilyDescriptorBuilder.of(FAMILY);
            admin.createTable(TableDescriptorBuilder.newBuilder(LEDGER).setColumnFamily(family).build());
        }
        table = connection.getTable(LEDGER);
    }

    public static void main(String[] args) throws Exception {
        new Client(ConnectionFactory.createConnection()).run();
    }

    @Override
    void perform(String unit) throws Exception {
        byte[] row = Bytes.toBytes(unit);
        table.put(new Put(row).addColumn(FAMILY, row, row));
        admin.createNamespace(NamespaceDescriptor.create(unit).build());
    }

    @Override
    Collection<String> stored() throws Exception {
        Set<String> units = new HashSet<>();
        try (ResultScanner rows = table.getScanner(FAMILY)) {
            rows.forEach(row -> units.add(Bytes.toString(row.getRow())));
        }
        units.retainAll(List.of(admin.listNamespaces()));
        return units;
    }
}
