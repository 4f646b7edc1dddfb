// SPDX-License-Identifier: Apache-2.0

package proto

import (
	"testing"

	"paddock/internal/test/testutil"
	"paddock/jute"
)

func TestTxnRoundTrip(t *testing.T) {
	roundTripTxn[CreateTxn](t, OpCreate)
	roundTripTxn[CreateContainerTxn](t, OpCreateContainer)
	roundTripTxn[CreateTTLTxn](t, OpCreateTTL)
	roundTripTxn[DeleteTxn](t, OpDelete)
	roundTripTxn[SetDataTxn](t, OpSetData)
	roundTripTxn[SetACLTxn](t, OpSetACL)
	roundTripTxn[ErrorTxn](t, OpError)
	roundTripTxn[CreateSessionTxn](t, OpCreateSession)
	roundTripTxn[CloseSessionTxn](t, OpCloseSession)
}

func roundTripTxn[Body any](t *testing.T, op OpCode) {
	type parts struct {
		Txn  Txn
		Body *Body
	}
	t.Run(op.String(), func(t *testing.T) {
		testutil.RoundTrip(t, func(want *parts) parts {
			want.Txn.Type, want.Txn.Body = op, any(want.Body).(jute.Record)
			got := decodeAgain(t, want.Txn)
			return parts{got, any(got.Body).(*Body)}
		}, "Txn.Body")
	})
}

func TestMultiTxnRoundTrip(t *testing.T) {
	type parts struct {
		Multi MultiTxn
		Check CheckTxn // occurs only in a multi
	}
	testutil.RoundTrip(t, func(want *parts) parts {
		for i := range want.Multi.Ops {
			want.Multi.Ops[i].Type, want.Multi.Ops[i].Body = OpCheck, &want.Check
		}
		got := decodeAgain(t, Txn{Type: OpMulti, Body: &want.Multi}).Body.(*MultiTxn)
		return parts{*got, *got.Ops[0].Body.(*CheckTxn)}
	}, "SubTxn.Body")
}

func decodeAgain(t *testing.T, txn Txn) Txn {
	got, err := DecodeTxn(txn.Append(nil))
	if err != nil {
		t.Fatal(err)
	}
	return got
}
