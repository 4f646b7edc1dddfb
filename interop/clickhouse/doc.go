// SPDX-License-Identifier: Apache-2.0

// Package clickhouse tests Keeper's operations with ClickHouse's own client, which is a part of the
// Python package chdb-core. Run it with interop/run clickhouse.
package clickhouse
