// SPDX-License-Identifier: Apache-2.0

package quorum

import "testing"

func TestOutline(t *testing.T) {
	c, err := Parse("server.1=a:7:8;9\nserver.2=b:7:8|c:7:8\nserver.3=d:7:8:observer\ngroup.1=1:2\nweight.2=3")
	if err != nil {
		t.Fatal(err)
	}
	const want = "server.1=participant server.2=participant server.3=observer group.1=1:2 weight.1=1 weight.2=3"
	if got := c.Outline(); got != want {
		t.Errorf("got %q", got)
	}
	if back, err := ParseOutline(want); err != nil || !back.SameQuorums(c) || back.Outline() != want {
		t.Errorf("read back as %v, %v", back, err)
	}
}
