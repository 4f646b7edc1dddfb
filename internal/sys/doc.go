// SPDX-License-Identifier: Apache-2.0

// Package sys holds what paddock needs of the operating system: files, sockets, processors, memory
// and locks of directories. It also has the program's version and helpers for text.
// It knows nothing of ZooKeeper.
package sys
