// SPDX-License-Identifier: Apache-2.0

package stream

import "time"

// A logStatus is what a logReader tells its streams. It is immutable.
type logStatus struct {
	tail    *tail         // nil until the files have kept up with the server, and after they have failed
	since   time.Time     // when they began to lag or failed; zero if they are well
	lag     string        // the reason, for a caller
	changed chan struct{} // closed when there is a newer status
}

// noLogs is the status of a console without --from. It never changes.
var noLogs = new(logStatus)

func (l *logReader) status() *logStatus {
	if l == nil {
		return noLogs
	}
	return l.current.Load()
}

// report replaces the status. That wakes every stream, so it does nothing without news. Calls do not overlap.
func (l *logReader) report(t *tail, since time.Time, lag string) {
	old := l.status()
	if old.tail == t && old.since.Equal(since) && old.lag == lag {
		return
	}
	l.current.Store(&logStatus{t, since, lag, make(chan struct{})})
	close(old.changed)
}

// reportLag keeps the beginning of a lag that goes on, or each new failure would prolong the wait of the streams.
func (l *logReader) reportLag(t *tail, since time.Time, cause error) {
	if old := l.status().since; !old.IsZero() {
		since = old
	}
	l.report(t, since, "history is missing the latest changes: "+cause.Error())
}

// overdue reports whether the files have lagged for as long as patience.
func (s *logStatus) overdue(patience time.Duration) bool {
	return !s.since.IsZero() && time.Since(s.since) >= patience
}

// timeout returns a channel that receives when s becomes overdue, or nil.
func (s *logStatus) timeout(patience time.Duration) <-chan time.Time {
	if s.since.IsZero() {
		return nil
	}
	return time.After(patience - time.Since(s.since))
}

// whyLeave says why a stream needs another feed than its present one, which has the tail t or none. It returns "" if not.
func (s *logStatus) whyLeave(t *tail, patience time.Duration) string {
	switch {
	case t == nil && s.tail != nil && s.since.IsZero():
		return "the transaction logs are up to date again"
	case t == nil:
		return ""
	case s.overdue(patience):
		return s.lag
	case t != s.tail:
		return "the console has reopened the transaction logs"
	}
	return ""
}
