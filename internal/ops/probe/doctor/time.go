// SPDX-License-Identifier: Apache-2.0

package doctor

import "time"

const (
	maxClockOffset = 2 * time.Second // far more than NTP leaves

	adviceClock = "Synchronize the clocks with NTP. TTL znodes, the times in the log, certificates and Kerberos depend on them."
)

// checkClock reports an offset only if no delay of the answer explains it.
func (e *exam) checkClock(s *server) {
	switch c := s.clock; {
	case s.clockErr != nil:
		e.unchecked(s, s.clockErr.Error(), "clock")
	case c == nil: // the server does not serve, or reportFailedWords gives the reason
	case c.least > maxClockOffset:
		e.find(warning, "clock", s, "its clock is %v ahead of this machine's", c.least.Round(time.Second)).advise(adviceClock)
	case c.most < -maxClockOffset:
		e.find(warning, "clock", s, "its clock is %v behind this machine's", -c.most.Round(time.Second)).advise(adviceClock)
	}
}
