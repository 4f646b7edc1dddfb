// SPDX-License-Identifier: Apache-2.0

package liveness

import "time"

// roundTrip estimates the time from a message to its answer, as TCP does.
type roundTrip struct{ mean, spread time.Duration }

func (r *roundTrip) add(sample time.Duration) {
	deviation := sample - r.mean
	r.mean += deviation / 8
	r.spread += (deviation.Abs() - r.spread) / 4
}

// slack returns a time that few round trips exceed.
func (r *roundTrip) slack() time.Duration { return r.mean + 4*r.spread }

// timeout is what a server has learned about the delays of its network.
type timeout struct {
	trip     roundTrip
	measured bool // trip has a value

	floor, floorUntil time.Duration // the least timeout after a false alarm, and until when
}

// adopt takes the slack that a leader has measured with its pings.
func (t *timeout) adopt(slack time.Duration) {
	t.trip = roundTrip{mean: slack}
	t.measured = true
}

// slack returns the round trip with its spread. A server that has measured nothing assumes a slow network.
// Otherwise the first election between distant servers would give up a healthy winner.
func (d *Detector) slack() time.Duration {
	if !d.timeout.measured {
		return d.Suspect / 2
	}
	return d.timeout.trip.slack()
}

// Timeout returns the silence after which another server counts as gone. It has room for two round trips:
// one to repeat a lost packet, and one to ask the voters. Suspect includes two short ones.
func (d *Detector) Timeout(now time.Duration) time.Duration {
	shortTrip := d.Suspect / 7
	limit := d.Suspect + 2*max(0, d.slack()-shortTrip)
	if now < d.timeout.floorUntil {
		limit = max(limit, d.timeout.floor)
	}
	return limit
}

// longestDelay tells a slow answer from an outage. An outage says nothing about the next answer, and must not
// slow the next failover down.
func (d *Detector) longestDelay() time.Duration { return 2 * d.Suspect }

// measure records the round trip of a question to a voter.
func (d *Detector) measure(trip time.Duration) {
	if trip < d.longestDelay() {
		d.timeout.trip.add(trip)
		d.timeout.measured = true
	}
}

// falseAlarm records that a suspected leader has spoken again after this silence.
func (d *Detector) falseAlarm(now, silence time.Duration) {
	if silence < d.longestDelay() {
		d.timeout.floor = min(silence*3/2, d.longestDelay())
		d.timeout.floorUntil = now + 30*d.Tick
	}
}

// Backoff counts the roles that have ended before they served, since the server last served.
type Backoff struct {
	Failures int
	wasted   time.Duration // in those roles
}

// A server may be unable to follow an established leader, and each election returns that leader at once.
// After FailuresAtOnce such attempts, it makes one in each RetryPause.
const (
	FailuresAtOnce = 10
	RetryPause     = time.Second
)

func (b *Backoff) fail(lasted time.Duration) {
	b.Failures++
	b.wasted += lasted
}

// NextAttempt returns the earliest time for an election after a role that began at the given time.
func (b *Backoff) NextAttempt(began time.Duration) time.Duration {
	if b.Failures <= FailuresAtOnce {
		return began
	}
	return began + RetryPause
}

// patience returns for how long a server may be silent between an election and the service. A wait in vain
// doubles the next wait, since the network may be that slow. An attempt that fails at once adds nothing.
func (d *Detector) patience(now time.Duration) time.Duration {
	return min(2*d.Timeout(now)+d.Backoff.wasted, d.InitLimit)
}
