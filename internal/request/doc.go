// SPDX-License-Identifier: Apache-2.0

// Package request holds the way of a client's request, from the socket to the reply.
package request
