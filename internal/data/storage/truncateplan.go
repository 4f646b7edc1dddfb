// SPDX-License-Identifier: Apache-2.0

package storage

import (
	"errors"
	"fmt"
	"slices"

	"paddock/proto"
)

// planTruncation reads what would remain, as a recovery will. It changes nothing.
func (s *Store) planTruncation(z proto.Zxid) (*truncation, error) {
	logs, _, err := s.logs()
	if err != nil {
		return nil, err
	}
	snapshots, _, err := s.snapshots()
	if err != nil {
		return nil, err
	}
	p := &truncationPlan{store: s, z: z, check: newReplayCheck(s, logs, snapshots)}
	if err := p.chooseBase(snapshots); err != nil {
		return nil, err
	}
	if err := p.readLogs(); err != nil {
		return nil, err
	}
	return &p.truncation, nil
}

// truncationPlan computes a truncation.
type truncationPlan struct {
	truncation
	store *Store
	z     proto.Zxid

	check *replayCheck  // of the entries that remain
	gone  snapshotZxids // snapshots to be removed
	found bool          // there is a base

	first  proto.Zxid // the first entry after base; 0 = none
	prev   proto.Zxid // the last entry read; initially base
	before bool       // there are entries up to base
	at     bool       // one of them has base's zxid
	past   bool       // the first entry to remove has been read
}

// chooseBase finds the newest readable snapshot that holds nothing after z, and the
// snapshots to remove.
func (p *truncationPlan) chooseBase(snapshots []File) error {
	var usable []File
	drop := func(f File) {
		p.gone = append(p.gone, f.Zxid)
		if f.Usable {
			usable = append(usable, f)
		} else {
			p.snapshots = append(p.snapshots, f)
		}
	}
	for _, f := range slices.Backward(snapshots) {
		switch {
		case f.Zxid > p.z:
			drop(f)
		case p.found: // older than base
		case !f.Usable && f.Size > 0:
			p.check.skip(f, errIncomplete)
		case !f.Usable:
		default:
			content, err := p.store.content(f)
			switch {
			case err != nil:
				p.check.skip(f, err)
			case content > p.z:
				drop(f)
			default:
				p.found, p.prev = true, f.Zxid
				p.check.setBase(f.Zxid, content)
			}
		}
	}
	p.snapshots = append(p.snapshots, usable...)
	slices.Sort(p.gone)
	if !p.found && !p.store.opt.TrustEmpty {
		return ErrTooFarBack
	}
	return nil
}

// content returns the last zxid whose effects a snapshot may contain. It checks the znodes
// too, since older formats do not record that zxid.
func (s *Store) content(f File) (proto.Zxid, error) {
	var seen newest
	info, err := ReadSnapshot(s.fs, f.Path, s.opt.MaxBuffer, &seen)
	return info.ContentZxid(max(f.Zxid, seen.zxid)), err
}

// readLogs finds where to truncate the log.
func (p *truncationPlan) readLogs() error {
	s := p.store
	files := p.check.files()
	for i, f := range files {
		whole := p.past // the whole file is removed
		end, err := ReadLog(s.fs, f.Path, s.opt.MaxBuffer, func(e Entry) error { return p.entry(f.Path, e) })
		if err == nil {
			err = p.check.damage(end)
		}
		if err != nil && !p.past {
			return err
		}
		switch {
		case whole, p.past && p.size == logHeaderSize, end.Entries == 0 && f.Zxid > p.z:
			p.logs = append(p.logs, f)
		case p.past:
			p.path = f.Path
		}
		if err != nil { // the part to remove may be unreadable
			p.logsFirst = true
			p.logs = append(p.logs, files[i+1:]...)
			break
		}
	}
	slices.Reverse(p.logs)
	p.last, p.backlog = p.check.last, p.check.backlog
	if !p.found && (p.backlog.Txns == 0 || p.first.Counter() != 1 || p.first.Epoch() > 1) {
		return ErrTooFarBack
	}
	if err := p.check.covered(); err != nil {
		return err
	}
	// Only a log without gaps up to this server's last zxid proves that z was never logged.
	if p.last != p.z && (p.logsFirst || p.gone.after(p.prev)) {
		return &GapError{What: fmt.Sprintf("the log has no transaction %s to truncate to: "+
			"the closest earlier one is %s, and the log may have a gap after it", p.z, p.last), Hint: hintGap}
	}
	p.logsFirst = p.logsFirst || !p.complete()
	return nil
}

// complete reports whether the log certainly begins where base ends. An entry of a later
// epoch does not prove that.
func (p *truncationPlan) complete() bool {
	base := p.check.from
	return p.first == 0 || p.at || p.first == base+1 || base == 0 && !p.before && p.gone.mayFollow(base, p.first)
}

func (p *truncationPlan) entry(path string, e Entry) error {
	if e.Zxid <= p.check.from && p.first == 0 {
		p.before, p.at = true, p.at || e.Zxid == p.check.from
		return nil
	}
	if p.first == 0 {
		p.first = e.Zxid
	}
	prev := p.prev
	p.prev = e.Zxid
	switch {
	case e.Zxid > p.z && !p.past:
		p.past, p.size = true, e.Offset
		fallthrough
	case p.past:
		if !p.gone.mayFollow(prev, e.Zxid) {
			return errPast
		}
		return nil
	case p.gone.between(prev, e.Zxid):
		return &GapError{File: path, Offset: e.Offset, Hint: hintGap,
			What: fmt.Sprintf("transaction %s follows %s, "+
				"but a snapshot shows that transactions between them are missing from the log", e.Zxid, prev)}
	}
	if duplicate, err := p.check.duplicate(path, e); duplicate || err != nil {
		return err
	}
	_, err := p.check.accept(path, e)
	return err
}

var errPast = errors.New("gap after the truncation point")

// discard is a TreeSink that keeps nothing.
type discard struct{}

func (discard) LoadSession(int64, int32)                                   {}
func (discard) LoadACL(int64, []proto.ACL)                                 {}
func (discard) LoadNode([]byte, []byte, int64, *proto.StatPersisted) error { return nil }

// newest is a TreeSink that records the highest zxid of any znode. It ignores the config
// znode, whose zxid is set without a transaction.
type newest struct {
	discard
	zxid proto.Zxid
}

func (n *newest) LoadNode(path, _ []byte, _ int64, st *proto.StatPersisted) error {
	if string(path) != proto.ConfigPath {
		n.zxid = max(n.zxid, st.Czxid, st.Mzxid, st.Pzxid)
	}
	return nil
}
