// SPDX-License-Identifier: Apache-2.0

package session

import (
	"fmt"
	"strconv"

	"paddock/proto"
)

// ParseID reads an id in hexadecimal after 0x, or in decimal. The admin server's JSON gives some a minus.
func ParseID(s string) (proto.SessionID, error) {
	if n, err := strconv.ParseUint(s, 0, 64); err == nil {
		return proto.SessionID(n), nil
	}
	if n, err := strconv.ParseInt(s, 10, 64); err == nil {
		return proto.SessionID(n), nil
	}
	return 0, fmt.Errorf("%.40q is not a session ID: expected a hexadecimal number such as 0x100000a3f2c0001", s)
}
