// SPDX-License-Identifier: Apache-2.0

package admin

import (
	"strconv"
	"strings"
)

// Attribute is a number that Apache's server shows through JMX, under the name and with the labels that
// the example rules of jmx_exporter give it.
type Attribute struct {
	Name   string // without the prefix
	Labels map[string]string
	Value  float64
}

// jmxNames has the attributes of a serving member that are metrics too.
var jmxNames = map[string]string{
	"avg_latency": "AvgRequestLatency", "min_latency": "MinRequestLatency", "max_latency": "MaxRequestLatency",
	"packets_received": "PacketsReceived", "packets_sent": "PacketsSent",
	"num_alive_connections": "NumAliveConnections", "outstanding_requests": "OutstandingRequests", "auth_failed_count": "AuthFailedCount",
	"non_mtls_local_conn_count": "NonMTLSLocalConnCount", "non_mtls_remote_conn_count": "NonMTLSRemoteConnCount",
	"last_client_response_size": "LastClientResponseSize", "min_client_response_size": "MinClientResponseSize",
	"max_client_response_size": "MaxClientResponseSize", "last_proposal_size": "LastProposalSize",
	"min_proposal_size": "MinProposalSize", "max_proposal_size": "MaxProposalSize",
	"znode_count": "InMemoryDataTree_NodeCount", "watch_count": "InMemoryDataTree_WatchCount",
	"fsynctime": "TxnLogElapsedSyncTime", "election_time": "ElectionTimeTaken",
}

// Attributes translates the result of Metrics, and adds the settings and the members.
func (a *Admin) Attributes(metrics []Metric) (all []Attribute) {
	h, c := a.health(), a.src.InForce()
	var labels map[string]string
	add := func(name string, v int64) { all = append(all, Attribute{name, labels, float64(v)}) }
	addIf := func(name string, holds bool) { add(name, map[bool]int64{true: 1}[holds]) }
	limits := func() {
		add("TickTime", c.TickTime.Milliseconds())
		add("MinSessionTimeout", c.MinSessionTimeout.Milliseconds())
		add("MaxSessionTimeout", c.MaxSessionTimeout.Milliseconds())
		add("MaxClientCnxnsPerHost", int64(c.MaxClientCnxns))
	}
	if a.src.Ensemble != nil {
		replica := func(id int64) map[string]string { return map[string]string{"replicaId": strconv.FormatInt(id, 10)} }
		add("QuorumSize", int64(len(h.Membership.Members)))
		for _, m := range h.Membership.Members {
			labels = replica(m.ID)
			addIf("Leader", h.Serving && m.ID == h.Leader)
		}
		labels = replica(h.Sid)
		_, member := h.Membership.Member(h.Sid)
		addIf("PartOfEnsemble", member)
		add("ConfigVersion", h.Membership.Version)
		add("InitLimit", int64(c.Ensemble.InitLimit))
		add("SyncLimit", int64(c.Ensemble.SyncLimit))
		if limits(); !h.Serving {
			return all
		}
		labels = replica(h.Sid)
		labels["memberType"] = strings.ToUpper(h.Mode[:1]) + h.Mode[1:]
	}
	limits()
	sizes := a.dirSizes()
	if sizes.Data != unknownSize {
		add("DataDirSize", sizes.Data)
	}
	if sizes.Log != unknownSize {
		add("LogDirSize", sizes.Log)
	}
	add("JuteMaxBufferSize", int64(c.JuteMaxBuffer))
	add("FsyncThresholdExceedCount", int64(a.src.SlowFsyncs()))
	for _, m := range metrics {
		name, ok := jmxNames[m.Name]
		if !ok {
			continue
		}
		if a.src.Ensemble == nil {
			name = strings.TrimPrefix(name, "InMemoryDataTree_")
		}
		if s := m.Samples[0]; m.Kind == Summary {
			add(name, s.Last/int64(m.Unit))
		} else {
			all = append(all, Attribute{name, labels, s.Value})
		}
	}
	return all
}
