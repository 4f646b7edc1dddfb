// SPDX-License-Identifier: Apache-2.0

package doctor

import (
	"os"
	"testing"
	"time"

	"paddock/internal/test/servertest"
	"paddock/internal/test/testnet"
)

func TestHistoryAfterACleanup(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		s := servertest.Start(t, options("snapCount=10"))
		c := connect(t, s.Addr())
		create(t, c, 1, "/old", 1, 0)
		must(t, s.Stop())
		must(t, s.Start()) // the server notes how far its files go back
		time.Sleep(time.Second)
		later := time.Now()
		create(t, connect(t, s.Addr()), 30, "/new", 1, 0)
		time.Sleep(time.Second)
		s.BeforeFileChange()
		must(t, os.Remove(s.DataDir+"/version-2/snapshot.0"))
		report, err := newClinic(t).run(t.Context(), s.ConfigFile())
		must(t, err)
		if from := report.Servers[0].HistoryFrom; from.Before(later) {
			t.Errorf("the history begins at %v, before the oldest snapshot", from)
		}
	})
}
