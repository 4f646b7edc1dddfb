// SPDX-License-Identifier: Apache-2.0

package peernet

import (
	"errors"
	"net"

	"paddock/internal/consensus/quorum"
)

// Trial opens the quorum port for Ballots.Probe until end is called, or until Listen takes it over. It accepts
// no learner. If the port is taken, the probe finds who has it: this server as the leader, or another process.
func (l *Links) Trial(own []quorum.Addr) (end func()) {
	const name = "quorum port of a follower"
	l.trialMu.Lock()
	defer l.trialMu.Unlock()
	if l.trials++; len(l.trial.Addrs()) == 0 {
		lns, _ := l.listenAll(name, l.listenAddrs(own, quorumPort))
		l.trial.serve(l.ctx, name, lns, l.greetProbe) // fails only after Shutdown
	}
	return func() {
		l.trialMu.Lock()
		defer l.trialMu.Unlock()
		if l.trials--; l.trials == 0 {
			l.trial.StopListening()
		}
	}
}

func (l *Links) greetProbe(raw net.Conn, _ uint64) error {
	_, err := l.trial.handshake(l.ctx, raw, accepted, 0, func(o *opening) error { return answerIdentity(o, l.opt.Self) })
	if errors.Is(err, net.ErrClosed) { // the trial has ended
		return nil
	}
	return err
}
