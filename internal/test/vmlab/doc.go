// SPDX-License-Identifier: Apache-2.0

// Package vmlab tests the deb under a real kernel and systemd, in a QEMU guest that needs no KVM.
//
// Each top-level test boots its own guest, which has no route out. The ledger of acknowledged writes stays
// in the test process. Emulation distorts time, so tests wait for conditions and assert no durations.
//
// The tests need the files that .ci/vm builds, and are skipped without them.
package vmlab
