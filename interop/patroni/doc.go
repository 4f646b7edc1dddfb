// SPDX-License-Identifier: Apache-2.0

// Package patroni tests Patroni, which elects the primary of a PostgreSQL cluster through ZooKeeper.
// Run it with interop/run patroni.
package patroni
