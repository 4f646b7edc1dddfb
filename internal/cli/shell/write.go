// SPDX-License-Identifier: Apache-2.0

package shell

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"paddock/internal/ops/znodes/subtree"
	"paddock/internal/ops/znodes/znode"
	"paddock/proto"
	"paddock/zk"
)

var createOptions = map[string]string{"--parents": "-p", "--stdin": "-i", "--file": "-f"}

func checkCreate(a *arguments) error {
	switch {
	case a.has('c') && (a.has('s') || a.has('e')):
		return badf("-c cannot be combined with -s or -e. Containers cannot be ephemeral or sequential.")
	case a.has('t') && a.has('e'):
		return badf("TTLs cannot be used with Ephemeral znodes")
	case a.has('t') && a.has('c'):
		return badf("TTLs cannot be used with Container znodes")
	case a.has('t'):
		_, err := ttlOf(a)
		return err
	}
	return nil
}

func ttlOf(a *arguments) (time.Duration, error) {
	ms, err := strconv.ParseInt(a.values['t'], 10, 64)
	if err != nil {
		return 0, badf("-t argument must be a long value")
	}
	if ms <= 0 || ms > proto.MaxTTL {
		return 0, badf("ttl must be positive and cannot be larger than: %d", proto.MaxTTL)
	}
	return time.Duration(ms) * time.Millisecond, nil
}

func createOp(ctx context.Context, s *shell, a *arguments) (zk.Op, error) {
	path, acl := a.word(0), zk.OpenACL
	var data []byte // nil differs from empty
	if len(a.words) > 1 {
		data = []byte(a.words[1])
	}
	var err error
	if len(a.words) > 2 {
		if acl, err = parseACL(a.words[2], s.warnVerbatim); err != nil {
			s.warnVerbatim("%s", keeperCode(&zk.Error{Code: zk.ErrInvalidACL}))
			if strings.Count(a.words[2], ":") < 2 {
				return zk.Op{}, hintError{err, "The argument after the data is taken for an ACL. " + quoteHint}
			}
			return zk.Op{}, err
		}
		if err := s.checkACL(ctx, path, acl, needsToCreate); err != nil {
			return zk.Op{}, err
		}
	}
	var flags zk.CreateFlags
	if a.has('s') {
		flags |= zk.Sequential
	}
	if a.has('e') {
		flags |= zk.Ephemeral
	}
	op := zk.CreateOp(path, data, acl, flags)
	switch {
	case a.has('c'):
		op = zk.CreateContainerOp(path, data, acl)
	case a.has('t'):
		ttl, _ := ttlOf(a)
		op = zk.CreateTTLOp(path, data, acl, flags, ttl)
	}
	return op, nil
}

func runCreate(ctx context.Context, s *shell, a *arguments) error {
	op, err := createOp(ctx, s, a)
	if err != nil {
		return err
	}
	var created zk.OpResult
	if a.has('p') {
		list := zk.OpenACL
		if len(a.words) > 2 {
			list, _ = parseACL(a.words[2], s.warnVerbatim) // createOp has checked it
		}
		created, err = s.createWithParents(ctx, op, a.word(0), list)
		s.warnOfChroot(err)
	} else {
		created, err = s.c.Async(ctx, op).Wait()
	}
	if err != nil {
		return err
	}
	path := created.Path
	if !s.json {
		fmt.Fprintf(s.err, "Created %s\n", s.err.safe(path))
	}
	s.warnIfEphemeral(a, path)
	return s.answer(object{"path": path})
}

func (s *shell) warnIfEphemeral(a *arguments, created string) {
	if a.has('e') && !s.fromStdin {
		s.warn("warning: %s is ephemeral and ends with this command's session, now", created)
	}
}

// warnOfChroot explains an error of a command that creates parents. Only the chroot can be missing then.
func (s *shell) warnOfChroot(err error) {
	if errors.Is(err, zk.ErrNoNode) {
		s.warn("warning: the chroot does not exist; connect without it, and create it")
	}
}

// takeTrailingVersion rewrites "set path data version", the form of zkCli 3.4, to use -v.
func takeTrailingVersion(a *arguments) {
	if _, err := strconv.ParseInt(a.word(2), 10, 32); err == nil && len(a.words) == 3 && !a.has('v') {
		a.values['v'] = a.words[2]
		a.words = a.words[:2]
	}
}

func setOp(_ context.Context, _ *shell, a *arguments) (zk.Op, error) {
	version, err := a.number('v', zk.AnyVersion)
	if err != nil {
		return zk.Op{}, err
	}
	data := []byte(a.word(1))
	if a.has('b') {
		if data, err = base64.StdEncoding.DecodeString(a.word(1)); err != nil {
			return zk.Op{}, badf("data is not base64: %v", err)
		}
	}
	return zk.SetOp(a.word(0), data, version), nil
}

func runSet(ctx context.Context, s *shell, a *arguments) error {
	op, err := setOp(ctx, s, a)
	if err != nil {
		return err
	}
	result, err := s.c.Async(ctx, op).Wait()
	if err != nil {
		return err
	}
	return s.answerWithStat(a, result.Stat, znode.JSON{Path: a.word(0), Stat: znode.StatOf(result.Stat)})
}

func deleteOp(_ context.Context, s *shell, a *arguments) (zk.Op, error) {
	version, err := a.number('v', zk.AnyVersion)
	if err != nil {
		return zk.Op{}, err
	}
	if len(a.words) > 1 {
		// zkCli takes the same form, warns and then deletes any version.
		s.warnVerbatim("'delete path [version]' has been deprecated. Please use 'delete [-v version] path' instead.")
		n, err := strconv.ParseInt(a.words[1], 10, 32)
		if err != nil || a.has('v') {
			return zk.Op{}, errUsage
		}
		version = int32(n)
	}
	return zk.DeleteOp(a.word(0), version), nil
}

func runDelete(ctx context.Context, s *shell, a *arguments) error {
	op, err := deleteOp(ctx, s, a)
	if err != nil {
		return err
	}
	_, err = s.c.Async(ctx, op).Wait()
	return s.done(a, err)
}

// deleteBatch is how many znodes deleteall removes in one transaction.
const deleteBatch = 1000

func runDeleteAll(ctx context.Context, s *shell, a *arguments) error {
	batch, err := a.number('b', deleteBatch)
	if err != nil {
		return err
	}
	if batch < 1 {
		return badf("-b argument must be greater than zero")
	}
	if a.has('n') {
		return s.dryRunDeleteAll(ctx, a.word(0))
	}
	deleted, err := subtree.DeleteAll(ctx, s.site(), a.word(0), int(batch), s.progress(), s.printError)
	if err != nil {
		return err
	}
	return s.answer(object{"path": a.word(0), "deleted": deleted})
}

func runSetACL(ctx context.Context, s *shell, a *arguments) error {
	version, err := a.number('v', zk.AnyVersion)
	if err != nil {
		return err
	}
	acl, err := parseACL(a.word(1), s.warnVerbatim)
	if err != nil {
		return err
	}
	if a.has('n') && !a.has('R') {
		return badf("--dry-run needs -R")
	}
	s.warnOfOtherSessions(ctx, a.word(0), acl, a.has('R'))
	if err := s.checkACL(ctx, a.word(0), acl, unlessDryRun(a, needsToChange)); err != nil {
		return err
	}
	switch {
	case a.has('n'):
		return s.dryRunSetACLs(ctx, a.word(0), acl)
	case a.has('R'):
		return s.done(a, s.setACLs(ctx, a.word(0), acl, version))
	}
	stat, err := s.c.SetACL(ctx, a.word(0), acl, version)
	if err != nil {
		return err
	}
	return s.answerWithStat(a, stat, znode.JSON{Path: a.word(0), Stat: znode.StatOf(stat)})
}

// setACLs sets the ACL of every znode in a subtree, and continues after errors. It lists the
// subtree first, because the new ACL may forbid listing.
func (s *shell) setACLs(ctx context.Context, path string, acl []zk.ACL, version int32) error {
	paths, unlisted, err := subtree.Paths(ctx, s.c, path, s.progress(), s.printError)
	if err != nil {
		return err
	}
	defer paths.Close()
	set := subtree.SetACLs(ctx, s.c, paths, acl, version, s.progress(), s.printError)
	if set < paths.Len() {
		return badf("%d of %d ACLs were not set", paths.Len()-set, paths.Len())
	}
	return unlisted
}
