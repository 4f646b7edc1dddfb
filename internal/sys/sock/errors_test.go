// SPDX-License-Identifier: Apache-2.0

package sock

import (
	"errors"
	"net"
	"testing"
)

func TestErrAddrInUse(t *testing.T) {
	first, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer first.Close()
	if _, err := net.Listen("tcp", first.Addr().String()); !errors.Is(err, ErrAddrInUse) {
		t.Errorf("a second listener: %v", err)
	}
}
