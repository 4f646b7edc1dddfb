// SPDX-License-Identifier: Apache-2.0

package output

import (
	"strings"
	"testing"

	"paddock/internal/ops/probe/words"
)

func TestStatusReplacesControlCharacters(t *testing.T) {
	var out strings.Builder
	err := Status(&out, []words.Status{{Addr: "a:1", State: words.NotReady, Mode: "x\ay", Reason: "a\x1b[2J\rb"}}, false)
	if want := "a:1  not-ready  x y  -  a [2J b\n"; err != nil || out.String() != want {
		t.Errorf("got %q, %v; want %q", &out, err, want)
	}
}
