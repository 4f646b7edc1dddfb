// SPDX-License-Identifier: Apache-2.0

package zab

import (
	"testing"

	"paddock/internal/consensus/fixedlist"
	"paddock/internal/data/lineage"
	"paddock/internal/test/testutil"
)

func TestListRecordRoundTrip(t *testing.T) {
	testutil.RoundTrip(t, func(want *fixedlist.Record) fixedlist.Record {
		l, err := lineage.Decode(withListRecord(lineage.Lineage{}, *want).Encode())
		if err != nil {
			t.Fatal(err)
		}
		return ListRecord(l)
	})
}

func TestDigestStatusRoundTrip(t *testing.T) {
	testutil.RoundTrip(t, func(want *DigestStatus) DigestStatus {
		want.Copied = want.Copied || !want.NeedsNote() // or nothing is stored
		got, err := ParseDigestStatus(EncodeDigestStatus(*want), nil)
		if err != nil {
			t.Fatal(err)
		}
		return got
	})
}
