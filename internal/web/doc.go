// SPDX-License-Identifier: Apache-2.0

// Package web holds the HTTP ports: the admin server and the exporter of metrics.
package web
