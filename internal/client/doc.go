// SPDX-License-Identifier: Apache-2.0

// Package client holds the private code that builds on package zk, and that its recipes share with the tools.
package client
