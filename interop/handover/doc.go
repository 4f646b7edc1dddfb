// SPDX-License-Identifier: Apache-2.0

// Package handover checks that Apache's server and the server under test can exchange a data
// directory. It kills one under load and starts the other on the same directory and port. Every
// acknowledged write and every session must survive, and the trees must be equal.
//
// It is a separate module because it uses an independent client.
package handover
