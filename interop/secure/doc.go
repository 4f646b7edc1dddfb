// SPDX-License-Identifier: Apache-2.0

// Package secure runs real clients against servers that use TLS, DIGEST-MD5 or Kerberos.
//
// Each client has a probe. It connects, creates a znode that only its creator may use, and reports
// the ACL that the server gave it. That ACL holds the identities that the client proved. The Go
// client also runs against Apache's server. Kafka brokers run as they do in production.
//
// Four client libraries also have a driver, through which they run one scenario over mutual TLS.
//
// Run the tests with `interop/run secure`. Plain `go test` skips them.
package secure
