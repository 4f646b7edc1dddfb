// SPDX-License-Identifier: Apache-2.0

package backup

import (
	"time"
)

// A backup shares the processors, and perhaps the disk, with the server. So it works in steps, as
// the server's own snapshots do, and pauses after each for a multiple of the time that it took.
const (
	step        = 256 << 10
	pauseFactor = 3
	maxPause    = 20 * time.Millisecond // so that a slow destination is not made much slower
)

// pacer returns a function for vfs.Counted that shows the progress of reads, and pauses them.
func (o Options) pacer() func(bytes int64) {
	resumed, read := time.Now(), int64(0) // since the end of the last pause
	return func(n int64) {
		o.Progress.Add(n)
		if read += n; read >= step && !o.Fast {
			time.Sleep(min(pauseFactor*time.Since(resumed), maxPause))
			resumed, read = time.Now(), 0
		}
	}
}
