// SPDX-License-Identifier: Apache-2.0

import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.apache.solr.client.solrj.SolrQuery;
import org.apache.solr.client.solrj.impl.CloudHttp2SolrClient;
import org.apache.solr.client.solrj.request.CollectionAdminRequest;
import org.apache.solr.common.SolrInputDocument;
import org.apache.solr.common.cloud.Replica;
import org.apache.solr.common.cloud.ZkStateReader;

/** Indexes is the workload of the recovery drills. A ledger is a collection with one shard on both nodes. */
public class Indexes extends Ledgers {
    private static final String CONFIGSET = "shop";
    private static final List<String> SERVERS = List.of("zk1:21810", "zk2:21810", "zk3:21810");

    private final CloudHttp2SolrClient solr = new CloudHttp2SolrClient.Builder(SERVERS, Optional.of("/solr")).build();

    public static void main(String[] args) throws Exception {
        Indexes indexes = new Indexes();
        if (isFirstStart()) {
            ZkStateReader.from(indexes.solr).getZkClient().upConfig(Path.of("ledger"), CONFIGSET);
        }
        indexes.run();
    }

    @Override
    void create(String collection) throws Exception {
        CollectionAdminRequest.createCollection(collection, CONFIGSET, 1, 2).process(solr);
    }

    @Override
    void drop(String collection) throws Exception {
        CollectionAdminRequest.deleteCollection(collection).process(solr);
    }

    @Override
    void write(String collection, String unit) throws Exception {
        solr.add(collection, new SolrInputDocument("id", unit));
    }

    @Override
    Set<String> read(String collection) throws Exception {
        solr.commit(collection);
        var shard = ZkStateReader.from(solr).getCollectionLive(collection).getSlice("shard1");
        List<Replica> replicas = List.copyOf(shard.getReplicas());
        Set<String> units = read(replicas.get(0));
        units.retainAll(read(replicas.get(1)));
        return units;
    }

    private Set<String> read(Replica replica) throws Exception {
        if (!replica.isActive(solr.getClusterState().getLiveNodes())) {
            throw new IllegalStateException("a replica is not active: " + replica);
        }
        var query = new SolrQuery("*:*").setRows(100_000).setParam("shards", replica.getCoreUrl());
        Set<String> units = new HashSet<>();
        for (var document : solr.query(replica.getCollection(), query).getResults()) {
            units.add((String) document.get("id"));
        }
        return units;
    }
}
