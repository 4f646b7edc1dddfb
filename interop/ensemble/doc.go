// SPDX-License-Identifier: Apache-2.0

// Package ensemble runs ensembles of real processes: the server under test, Apache's server, or a
// mixture. It compares what clients saw with the servers' final state.
//
//	lab_test.go        gives each server a network namespace, for partitions
//	cluster_test.go    manages the servers of one ensemble
//	server_test.go     starts, kills, freezes and queries one server
//	program_test.go    runs other releases of both kinds, and moves members between them
//	crew_test.go       runs sessions on every server
//	worker_test.go     is one session: it writes a subtree and records what was acknowledged
//	registers_test.go  checks that the history of contending sessions is linearizable
//	verdict_test.go    checks that every server has each acknowledged write once, that
//	                   trees and digests are equal, and that no session was lost
//
// TestApplications, TestClickHouseReplication, TestApplicationRecovery, TestApplicationIsolation, TestSecuringKafka
// and TestSolrConfigsets run real applications on an ensemble:
//
//	adapters_test.go   says how to start each application, and how to read its logs
//	site_test.go       runs the application's daemons and its workload, and checks the work
//	census_test.go     counts the application's sessions
//	operator_test.go   runs the commands of docs/recovery/application-data.md and docs/recovery/rebuild-znodes.md
//	guide_test.go      runs those of docs/operate/production.md and docs/security/running-ensemble.md
//	tenants_test.go    says how each application fails over and shuts down on the production guide's cluster
//	rows_test.go       gives it the settings of its row in docs/operate/applications.md
//	limits_test.go     chooses its limits as that page advises, and finds refusals
//
// The other files are scenarios. Run them with `interop/run ensemble`, which lists their requirements.
// Plain `go test` tests only the checks.
package ensemble
