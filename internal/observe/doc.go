// SPDX-License-Identifier: Apache-2.0

// Package observe holds what a server records about itself: messages, the audit log, meters and
// samples of its use.
package observe
