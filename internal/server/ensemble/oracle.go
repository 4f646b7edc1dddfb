// SPDX-License-Identifier: Apache-2.0

package ensemble

import (
	"io"
	"os"
	"time"

	"paddock/internal/consensus/zab"
)

// askOracle reads the oracle's file twice a tick and queues the answer, until Close. Close
// does not wait for it, since a read from a lost device may hang. The peer takes a missing
// answer as no.
func (n *node) askOracle() {
	every := time.NewTicker(n.opt.Zab.Tick / 2)
	defer every.Stop()
	logged := error(nil)
	for {
		yes, err := readOracle(n.opt.Oracle)
		if err != nil && (logged == nil || logged.Error() != err.Error()) {
			n.log.Warn("the oracle cannot be read: this server will not lead without the other voter", "err", err)
		}
		logged = err
		n.events.put(zab.Oracle{Yes: yes})
		select {
		case <-every.C:
		case <-n.stop.Done():
			return
		}
	}
}

// readOracle reports whether the file begins with "1". As in Apache's server anything else
// means no, and so does a missing file.
func readOracle(path string) (bool, error) {
	f, err := os.Open(path)
	if err != nil {
		return false, err
	}
	defer f.Close()
	var first [1]byte
	if _, err := f.Read(first[:]); err != nil && err != io.EOF {
		return false, err
	}
	return first[0] == '1', nil
}
