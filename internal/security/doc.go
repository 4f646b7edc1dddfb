// SPDX-License-Identifier: Apache-2.0

// Package security holds who may do what: ACLs, SASL, Kerberos, certificates and secrets.
package security
