// SPDX-License-Identifier: Apache-2.0

import org.apache.storm.generated.KillOptions;
import org.apache.storm.utils.NimbusClient;
import org.apache.storm.utils.Utils;

/** Kill does what "storm kill" does with the topology of Client. */
public class Kill {
    public static void main(String[] args) throws Exception {
        KillOptions options = new KillOptions();
        options.set_wait_secs(0);
        try (NimbusClient leader = NimbusClient.Builder.withConf(Utils.readStormConfig()).build()) {
            leader.getClient().killTopologyWithOpts(Client.TOPOLOGY, options);
        }
    }
}
