// SPDX-License-Identifier: Apache-2.0

//go:build unix

package ensemble

import "time"

// An application says how to start a real program, and how to read its logs. Its settings and its
// workload, the class Client, are in interop/applications/NAME.
type application struct {
	name     string
	daemons  []daemon
	variable string // of the environment, if one names the servers
	chroot   string // created before the daemons start
	ledgers  string // the workload class that extends Ledgers, if there is one
	ownACLs  int    // how many of its znodes have another ACL than the open one by default

	// What docs/operate/applications.md asks of the servers.
	zooCfg    string
	words     string // for 4lw.commands.whitelist
	maxBuffer string // a flag for all servers and clients

	timeout     time.Duration // of the sessions that the daemons ask for
	leads       string        // a pattern that a daemon logs each time that it becomes the leader
	recovers    []string      // patterns for the log lines of the application's other failovers
	onReconnect reaction
}

// A reaction is what an application's leader does when its session moves to another server of any kind.
// The table in docs/operate/applications.md has the reasons.
type reaction int

const (
	keepsRole   reaction = iota
	resumesRole          // it steps down, and becomes the leader again
	mayLoseRole
	opensSession // it abandons the old one
)

// A daemon is a process on a host of its own.
type daemon struct {
	host    string
	command string // the arguments of java, or an absolute path and its arguments
	ready   string // a pattern for its log
}

const raisedMaxBuffer = "-Djute.maxbuffer=2000000"

var applications = []application{dubbo, flink, hadoop, hbase, hdfs, kafka, solr, storm}

const (
	clickhouseServer = "/usr/sbin/clickhouse-server --config-file=config.xml"
	clickhouseReady  = "Ready for connections"
)

// clickhouse is not in applications, because it has a test of its own: TestClickHouseReplication.
var clickhouse = application{
	name:    "clickhouse",
	daemons: []daemon{{"ch1", clickhouseServer, clickhouseReady}, {"ch2", clickhouseServer, clickhouseReady}},
	ledgers: "Client",
}

const (
	libraryNode  = "/bin/sh library.sh"
	libraryReady = "The node serves"
)

// clickhouseLibrary is a current ClickHouse, because Debian's cannot use TLS with ZooKeeper. It has no leader, so the
// node that started last counts as one.
var clickhouseLibrary = application{
	name:        "clickhouse",
	daemons:     []daemon{{"ch1", libraryNode, libraryReady}, {"ch2", libraryNode, libraryReady}},
	ledgers:     "Maps",
	zooCfg:      "keeper.features=true",
	leads:       libraryReady,
	onReconnect: opensSession,
}

var dubbo = application{
	name: "dubbo",
	daemons: []daemon{
		{"provider1", "Provider", "The provider serves"},
		{"provider2", "Provider", "The provider serves"},
	},
	zooCfg:      "maxSessionTimeout=60000",
	timeout:     60 * time.Second,
	leads:       "The calls now come to this provider",
	onReconnect: mayLoseRole,
}

const (
	jobManager      = "org.apache.flink.runtime.entrypoint.StandaloneSessionClusterEntrypoint --configDir ."
	jobManagerReady = "Starting resource manager service"
	taskManager     = "org.apache.flink.runtime.taskexecutor.TaskManagerRunner --configDir ."
)

var flink = application{
	name: "flink",
	daemons: []daemon{
		{"jobs1", jobManager + " --host jobs1", jobManagerReady},
		{"jobs2", jobManager + " --host jobs2", jobManagerReady},
		{"tasks", taskManager, "Successful registration at resource manager"},
	},
	zooCfg:   "maxSessionTimeout=60000",
	timeout:  60 * time.Second,
	leads:    "Resource manager service is granted leadership",
	recovers: []string{"Job .* switched from state [A-Z]+ to RUNNING"},
}

var flinkApplication = application{
	name: "flink",
	daemons: []daemon{
		{"jobs1", "Application", jobManagerReady},
		{"jobs2", "Application", jobManagerReady},
		flink.daemons[2],
	},
	zooCfg:   flink.zooCfg,
	leads:    flink.leads,
	recovers: flink.recovers,
}

const (
	resourceManager      = "org.apache.hadoop.yarn.server.resourcemanager.ResourceManager"
	resourceManagerReady = "Transitioned to active state|Already in standby state"
)

var hadoop = application{
	name: "hadoop",
	daemons: []daemon{
		{"manager1", resourceManager, resourceManagerReady},
		{"manager2", resourceManager, resourceManagerReady},
	},
	ownACLs:   1, // the root of its state, to fence the former leader
	maxBuffer: raisedMaxBuffer,
	timeout:   10 * time.Second,
	leads:     "Transitioned to active state",
}

const (
	master      = "org.apache.hadoop.hbase.master.HMaster start"
	masterReady = "Master has completed initialization|Another master is the active master"
)

var hbase = application{
	name: "hbase",
	daemons: []daemon{
		{"master1", master, masterReady},
		{"master2", master, masterReady},
		{"regions", "org.apache.hadoop.hbase.regionserver.HRegionServer start", "Serving as regions"},
	},
	zooCfg:  "maxSessionTimeout=90000",
	timeout: 90 * time.Second,
	leads:   "Registered as active master",
}

const nameNodeReady = "Successfully transitioned NameNode at .* to (active|standby) state"

var hdfs = application{
	name: "hdfs",
	daemons: []daemon{
		{"namenode1", "Node format", nameNodeReady},
		{"namenode2", "Node", nameNodeReady},
	},
	timeout: 10 * time.Second,
	// The NameNode logs this. Its failover controller reports a transition after every reconnect, even if nothing changes.
	leads: "Starting services required for active state",
}

const (
	broker      = "kafka.Kafka server.properties"
	brokerReady = `KafkaServer id=\d+\] started`
)

var kafka = application{
	name:    "kafka",
	daemons: []daemon{{"broker1", broker, brokerReady}, {"broker2", broker, brokerReady}},
	timeout: 18 * time.Second,
	leads:   "successfully elected as the controller",
}

// chrootBroker applies retention every second, so that a drill notices a wrong setting.
const chrootBroker = broker + " --override zookeeper.connect=zk1:21810,zk2:21810,zk3:21810/kafka" +
	" --override log.initial.task.delay.ms=1000 --override log.retention.check.interval.ms=1000"

var kafkaInChroot = application{
	name: "kafka",
	daemons: []daemon{
		{"broker1", chrootBroker + " --override broker.id=1", brokerReady},
		{"broker2", chrootBroker + " --override broker.id=2", brokerReady},
	},
	chroot:  "/kafka",
	ledgers: "Topics",
	leads:   kafka.leads,
}

// kafkaTenant gets its chroot from the manual.
var kafkaTenant = application{
	name: "kafka",
	daemons: []daemon{
		{"broker1", broker + " --override broker.id=1", brokerReady},
		{"broker2", broker + " --override broker.id=2", brokerReady},
	},
	ledgers: "Topics",
	leads:   kafka.leads,
}

const patroniReady = `no action\. I am`

// patroni is not in applications, because its faults are in interop/patroni.
var patroni = application{
	name:    "patroni",
	daemons: []daemon{{"pg1", "/bin/sh start.sh", patroniReady}, {"pg2", "/bin/sh start.sh", patroniReady}},
	ledgers: "Client",
	leads:   "initialized a new cluster|promoted self to leader",
}

const solrNode = "-Djetty.port=8983 -Dsolr.solr.home=. -Dsolr.install.dir=/run/site/shared Node"

var solr = application{
	name: "solr",
	daemons: []daemon{
		{"solr1", "-Dhost=solr1 " + solrNode, "The node serves"},
		{"solr2", "-Dhost=solr2 " + solrNode, "The node serves"},
	},
	variable:  "ZK_HOST",
	words:     "mntr,conf,ruok",
	maxBuffer: raisedMaxBuffer,
	timeout:   30 * time.Second,
	leads:     "Starting to work on the main queue",
	recovers:  []string{"I am the new leader", "Starting recovery process"},
}

const chrootSolrNode = "-DzkHost=zk1:21810,zk2:21810,zk3:21810/solr " + solrNode

var solrInChroot = application{
	name: "solr",
	daemons: []daemon{
		{"solr1", "-Dhost=solr1 " + chrootSolrNode, "The node serves"},
		{"solr2", "-Dhost=solr2 " + chrootSolrNode, "The node serves"},
	},
	chroot:   "/solr",
	ledgers:  "Indexes",
	leads:    solr.leads,
	recovers: solr.recovers,
}

// solrTenant gets its servers and its chroot from the manual.
var solrTenant = application{
	name:     "solr",
	daemons:  solr.daemons,
	ledgers:  "Indexes",
	leads:    solr.leads,
	recovers: solr.recovers,
}

const (
	nimbus      = "org.apache.storm.daemon.nimbus.Nimbus"
	nimbusReady = "Starting nimbus server for storm version"
	supervisor  = "org.apache.storm.daemon.supervisor.Supervisor"
)

var storm = application{
	name: "storm",
	daemons: []daemon{
		{"nimbus1", "-Dstorm.home=/run/site/nimbus1 " + nimbus, nimbusReady},
		{"nimbus2", "-Dstorm.home=/run/site/nimbus2 " + nimbus, nimbusReady},
		{"supervisor", "-Dstorm.home=/run/site/supervisor " + supervisor, "Starting supervisor with id"},
	},
	timeout:     20 * time.Second,
	leads:       "Accepting leadership",
	recovers:    []string{"Launching worker with assignment"},
	onReconnect: resumesRole,
}
