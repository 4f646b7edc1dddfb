// SPDX-License-Identifier: Apache-2.0

package shell

import (
	"context"
	"encoding/json"
	"fmt"
	"strconv"

	"paddock/internal/consensus/diag"
	"paddock/internal/data/tree"
	"paddock/internal/ops/znodes/subtree"
	"paddock/proto"
	"paddock/zk"
)

var quotaLimits = map[byte]subtree.Limit{'n': subtree.SoftCount, 'b': subtree.SoftBytes, 'N': subtree.HardCount, 'B': subtree.HardBytes}

// quotaOption returns the only option given, or 0 if there is none.
func quotaOption(a *arguments) (byte, error) {
	if len(a.values) > 1 {
		return 0, badf("only one of -n (num soft quota), -b (bytes soft quota), -N (num hard quota), -B (bytes hard quota) at a time")
	}
	for option := range a.values {
		return option, nil
	}
	return 0, nil
}

// quotaTarget returns the path argument of a quota command, including the chroot.
func (s *shell) quotaTarget(a *arguments) (string, error) {
	path := a.word(0)
	if err := zk.CheckPath(path); err != nil {
		return "", err
	}
	if path == "/" {
		path = ""
	}
	path = s.base + path
	if tree.Contains(proto.QuotaPath, path) {
		return "", badf("cannot set a quota under the path: %s", proto.QuotaPath)
	}
	return path, nil
}

func runListQuota(ctx context.Context, s *shell, a *arguments) error {
	path, err := s.quotaTarget(a)
	if err != nil {
		return err
	}
	if !s.json {
		fmt.Fprintf(s.err, "absolute path is %s\n", subtree.LimitsOf(path))
	}
	q, err := subtree.ReadQuota(ctx, s.c, path)
	if err == subtree.ErrNoQuota {
		return hintError{badf("quota for %s does not exist.", a.word(0)), noQuotaHint}
	} else if err != nil {
		return err
	}
	return s.answer(object{
		"path":   a.word(0),
		"limits": object{"count": q.Limits.Count, "bytes": q.Limits.Bytes, "countHardLimit": q.Limits.CountHard, "byteHardLimit": q.Limits.BytesHard},
		"used":   object{"count": q.Used.Count, "bytes": q.Used.Bytes},
	}, "Output quota for "+a.word(0)+" "+q.Limits.LimitsText(), "Output stat for "+a.word(0)+" "+string(q.UsedText))
}

func runSetQuota(ctx context.Context, s *shell, a *arguments) error {
	option, err := quotaOption(a)
	if err != nil {
		return err
	}
	if option == 0 {
		return errUsage
	}
	what := map[byte]string{'n': "num", 'N': "num", 'b': "bytes", 'B': "bytes"}[option]
	value, err := strconv.ParseInt(a.values[option], 10, 64)
	if err != nil {
		return badf("-%c argument must be a number: %s", option, a.values[option])
	}
	if value <= 0 {
		return badf("the %s quota must be greater than zero", what)
	}
	path, err := s.quotaTarget(a)
	if err != nil {
		return err
	}
	if path == "" {
		return hintError{badf("Path must not end with / character"), "The root cannot have a quota. Name a znode below it."} // zkCli's words
	}
	if _, ok, err := s.c.Exists(ctx, path); err != nil {
		return err
	} else if !ok {
		return hintError{badf("%s does not exist.", a.word(0)), fmt.Sprintf("Create the znode first, with `create -p %s`.", s.quote(a.word(0)))}
	}
	unprotected, err := subtree.SetQuota(ctx, s.c, path, quotaLimits[option], value)
	if err != nil {
		return err
	}
	if unprotected {
		s.warn("warning: any client can change the new quota, because copying the ACL of %s needs the admin "+
			"permission. Protect it with `setAcl -R %s ACL`.", proto.QuotaPath, s.quote(proto.QuotaPath+path))
	}
	if (option == 'N' || option == 'B') && !s.enforcesQuotas(ctx) {
		s.warn("note: a hard quota refuses writes only with enforceQuota=true. " +
			"To set that without a restart, run on each member: paddock admin set enforceQuota=true")
	}
	return s.done(a, s.warnOfUsage(ctx, path, what, value))
}

// enforcesQuotas reports whether the server is known to have enforceQuota=true. Only the word diag reveals that.
func (s *shell) enforcesQuotas(ctx context.Context) bool {
	text, err := s.words().Ask(ctx, s.c.Server(), "diag")
	var report diag.Diagnostics
	return err == nil && json.Unmarshal([]byte(text), &report) == nil && report.Changeable["enforceQuota"] == "true"
}

func (s *shell) warnOfUsage(ctx context.Context, path, what string, value int64) error {
	q, err := subtree.ReadQuota(ctx, s.c, path)
	if err != nil {
		return err
	}
	used := q.Used.Bytes
	if what == "num" {
		what, used = "count", q.Used.Count
	}
	text := fmt.Sprintf("the %s quota you create is less than the existing %s:%d", what, what, used)
	switch {
	case used <= value:
	case s.json:
		s.warn("%s", text)
	default:
		fmt.Fprintln(s.out, "[Warning]:", text)
	}
	return nil
}

func runDelQuota(ctx context.Context, s *shell, a *arguments) error {
	option, err := quotaOption(a)
	if err != nil {
		return err
	}
	path, err := s.quotaTarget(a)
	if err != nil {
		return err
	}
	if option == 0 {
		err = subtree.DeleteQuota(ctx, s.c, path)
	} else {
		err = subtree.ChangeLimit(ctx, s.c, path, quotaLimits[option], -1)
	}
	if err == subtree.ErrNoQuota {
		return hintError{badf("Quota does not exist for %s", a.word(0)), noQuotaHint}
	}
	return s.done(a, err)
}
