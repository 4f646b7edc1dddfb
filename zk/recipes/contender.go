// SPDX-License-Identifier: Apache-2.0

package recipes

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"paddock/zk"
)

// A marker stands before the sequence number in the name of a contender's znode.
type marker struct {
	curator, kazoo string
	shared         bool // contenders with this marker do not wait for each other
}

var (
	lockMarker  = marker{curator: "lock-", kazoo: "__lock__"}
	latchMarker = marker{curator: "latch-", kazoo: "__lock__"}
	writeMarker = marker{curator: "__WRIT__", kazoo: "__lock__"}
	readMarker  = marker{curator: "__READ__", kazoo: "__rlock__", shared: true}
)

func (m marker) in(l Layout) string {
	if l == Kazoo {
		return m.kazoo
	}
	return m.curator
}

// A contender is the znode of a caller that holds a lock or waits for it.
type contender struct {
	name     string
	sequence uint64
	shared   bool
}

// parseContender accepts every marker, so that a wrong layout cannot make this
// package overlook a holder. It refuses the numbers of an exhausted counter, which
// repeat or are negative.
func parseContender(name string) (contender, bool) {
	cut := max(len(name)-10, 0)
	sequence, err := strconv.ParseUint(name[cut:], 10, 64)
	if err != nil || sequence >= math.MaxInt32 {
		return contender{}, false
	}
	for _, m := range []marker{lockMarker, latchMarker, writeMarker, readMarker} {
		if strings.HasSuffix(name[:cut], m.curator) || strings.HasSuffix(name[:cut], m.kazoo) {
			return contender{name, sequence, m.shared}, true
		}
	}
	return contender{}, false
}

// blocker returns the nearest of names that c must wait for, or "".
func (c contender) blocker(names []string) string {
	var nearest contender
	for _, name := range names {
		other, ok := parseContender(name)
		if ok && other.sequence < c.sequence && other.sequence >= nearest.sequence && !(c.shared && other.shared) {
			nearest = other
		}
	}
	return nearest.name
}

// A grant is a znode whose turn has come.
type grant struct {
	path string
	// fence is the last change of the children that the caller saw at its turn. The
	// next turn needs the deletion of path, which is later. Unlike a sequence
	// number, a zxid keeps growing when the parent is deleted and created again.
	fence int64
}

// errRemoved means that another client deleted the znode of a waiting caller.
var errRemoved = errors.New("recipes: the waiter's znode was deleted")

// contend joins the contenders and waits for its turn. Without wait it returns
// ErrBusy instead. A failed call leaves no znode behind.
func (b base) contend(ctx context.Context, m marker, wait bool) (grant, error) {
	for {
		path, err := b.createProtected(ctx, b.child(b.layout.protect(m.in(b.layout))), []byte(b.id), zk.Ephemeral|zk.Sequential)
		if err != nil {
			return grant{}, err
		}
		g, err := b.awaitTurn(ctx, path, wait)
		if err == errRemoved {
			continue
		}
		if err != nil {
			b.discard(path)
		}
		return g, err
	}
}

// awaitTurn watches only the nearest blocker, so that a release wakes no caller
// that must go on waiting.
func (b base) awaitTurn(ctx context.Context, path string, wait bool) (grant, error) {
	_, name := split(path)
	own, ok := parseContender(name)
	if !ok {
		return grant{}, fmt.Errorf("recipes: %s has used up its sequence numbers: delete it when it is empty", b.path)
	}
	for {
		var names []string
		var stat zk.Stat
		err := retry(ctx, func() (err error) {
			names, stat, err = b.c.ChildrenWithStat(ctx, b.path)
			return ignore(err, zk.ErrNoNode)
		})
		blocker := own.blocker(names)
		switch {
		case err != nil:
			return grant{}, err
		case !slices.Contains(names, name):
			return grant{}, errRemoved
		case blocker == "":
			return grant{path, int64(stat.Pzxid)}, nil
		case !wait:
			return grant{}, ErrBusy
		}
		if err := ignore(b.awaitChange(ctx, b.child(blocker)), zk.ErrNoNode); err != nil {
			return grant{}, err
		}
	}
}
