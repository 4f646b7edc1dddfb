// SPDX-License-Identifier: Apache-2.0

package server

import (
	"testing"

	"paddock/internal/config"
)

// A key that is set decides when a snapshot is due, however quick the replay would be.
func TestSnapshotKeysKeepTheirMeaning(t *testing.T) {
	for key, exact := range map[string]bool{"tickTime": false, "snapCount": true, "snapSizeLimitInKb": true} {
		opt := snapshotterOptions(&config.Config{Given: map[string]config.Given{key: {Value: "100000"}}}, nil, 0)
		waits := opt.QuickReplay.Steps > 0 && opt.QuickReplay.Bytes > 0
		if opt.SnapExact != exact || waits == exact {
			t.Errorf("with %s: %+v", key, opt)
		}
	}
}
