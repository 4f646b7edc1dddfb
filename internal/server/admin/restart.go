// SPDX-License-Identifier: Apache-2.0

package admin

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"paddock/internal/data/datadir"
	"paddock/internal/security/tlsconf"
)

// restartRoom is the free space, in bytes, for the epoch files and the new log of a start. A running server
// does not notice a full disk while its log has preallocated space.
const restartRoom = 2 << 20

// restartRisks returns the reasons why a restart may lose writes or the quorum. None contains a newline.
func (a *Admin) restartRisks() (list []string) {
	if err := a.src.Repairs().Err; err != nil {
		reason := strings.ReplaceAll(err.Error(), "\n", ", ")
		list = append(list, "it cannot repair its data files, so a restart can lose writes: "+reason)
	}
	if a.src.Repairs().Declined {
		list = append(list, "a data file is missing and repair.enabled is false, so a restart can lose writes")
	}
	if problem := a.diskProblem(); problem != "" {
		list = append(list, "the disk of dataDir or dataLogDir "+problem+", so it cannot write after a restart")
	}
	if a.src.TLS().QuorumSelfTest == tlsconf.WillBeRefused {
		list = append(list, "the other members will refuse its quorum certificate. "+
			"Renew or replace it before you restart any member, and see its log for the reason. "+
			"If a majority has bad certificates, restart all of them at once")
	}
	return list
}

// diskProblem says why a start could not write its files, or returns "".
func (a *Admin) diskProblem() string {
	for _, dir := range []string{a.src.Config.DataDir, a.src.Config.DataLogDir} {
		free, err := a.freeBytes(datadir.Files(dir))
		if errors.Is(err, errDiskHangs) {
			return "does not respond"
		}
		if err == nil && free < restartRoom {
			return "is full"
		}
	}
	return ""
}

// linkTest is a response to link. Any client may send that word, so all share one test each second.
type linkTest struct {
	began    time.Time
	response word
}

// links responds to link.
func (a *Admin) links() answer {
	if a.src.Peer == nil {
		return word("ok\n")
	}
	asked := time.Now()
	test := <-a.lastLinkTest
	defer func() { a.lastLinkTest <- test }()
	next := test.began.Add(time.Second)
	// An earlier failure does not count, because the voter may have returned since.
	if test.began.After(asked) || test.response == "ok\n" && asked.Before(next) {
		return test.response
	}
	time.Sleep(time.Until(next))
	test = linkTest{time.Now(), "ok\n"}
	if failures := a.src.Peer.ProbeLinks(context.Background()); len(failures) > 0 {
		test.response = word(fmt.Sprintf("unreachable: %s\nTLS fails: %t\nSASL fails: %t\n",
			failures, failures.HasTLS(), failures.HasSASL()))
	}
	return test.response
}
