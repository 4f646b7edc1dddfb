// SPDX-License-Identifier: Apache-2.0

package shell

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"paddock/internal/data/tree"
	"paddock/proto"
	"paddock/zk"
)

// parseQuota skips what it cannot read, so that setquota mends a broken text.
func parseQuota(text []byte) tree.Track {
	q, _ := tree.ParseTrack(text)
	return q
}

// quotaField returns the limit that an option names.
func quotaField(q *tree.Track, option byte) *int64 {
	switch option {
	case 'n':
		return &q.Count
	case 'b':
		return &q.Bytes
	case 'N':
		return &q.CountHard
	}
	return &q.BytesHard
}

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

func limitsOf(path string) string { return proto.QuotaPath + path + "/" + proto.LimitsNode }
func statsOf(path string) string  { return proto.QuotaPath + path + "/" + proto.StatsNode }

func runListQuota(ctx context.Context, s *shell, a *arguments) error {
	path, err := s.quotaTarget(a)
	if err != nil {
		return err
	}
	if !s.json {
		fmt.Fprintf(s.err, "absolute path is %s\n", limitsOf(path))
	}
	limits, _, err := s.c.Get(ctx, limitsOf(path))
	if errors.Is(err, zk.ErrNoNode) {
		return badf("quota for %s does not exist.", a.word(0))
	} else if err != nil {
		return err
	}
	stats, _, err := s.c.Get(ctx, statsOf(path))
	if err != nil {
		return err
	}
	q, used := parseQuota(limits), parseQuota(stats)
	return s.answer(object{
		"path":   a.word(0),
		"limits": object{"count": q.Count, "bytes": q.Bytes, "countHardLimit": q.CountHard, "byteHardLimit": q.BytesHard},
		"used":   object{"count": used.Count, "bytes": used.Bytes},
	}, "Output quota for "+a.word(0)+" "+q.LimitsText(), "Output stat for "+a.word(0)+" "+string(stats))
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
		return badf("Path must not end with / character") // zkCli's words: the root cannot have a quota
	}
	if _, ok, err := s.c.Exists(ctx, path); err != nil {
		return err
	} else if !ok {
		return badf("%s does not exist.", a.word(0))
	}
	if err := s.noQuotaAbove(ctx, path); err != nil {
		return err
	}
	if err := s.noQuotaBelow(ctx, path, proto.QuotaPath+path); err != nil {
		return err
	}
	if err := s.putQuota(ctx, path, option, value); err != nil {
		return err
	}
	return s.done(a, s.warnOfUsage(ctx, path, what, value))
}

// noQuotaAbove fails if an ancestor of path has a quota. Only one may apply to a znode.
func (s *shell) noQuotaAbove(ctx context.Context, path string) error {
	for i := 1; i < len(path); i++ {
		if path[i] != '/' {
			continue
		}
		if _, ok, err := s.c.Exists(ctx, limitsOf(path[:i])); err != nil {
			return err
		} else if ok {
			return badf("%s has a parent %s which has a quota", path, path[:i])
		}
	}
	return nil
}

func (s *shell) noQuotaBelow(ctx context.Context, path, at string) error {
	names, err := s.c.Children(ctx, at)
	if err != nil && !errors.Is(err, zk.ErrNoNode) {
		return err
	}
	for _, name := range names {
		below := at + "/" + name
		if name == proto.LimitsNode && at != proto.QuotaPath+path {
			return badf("%s has a child %s which has a quota", path, strings.TrimPrefix(at, proto.QuotaPath))
		}
		if name == proto.LimitsNode || name == proto.StatsNode {
			continue
		}
		if err := s.noQuotaBelow(ctx, path, below); err != nil {
			return err
		}
	}
	return nil
}

// putQuota changes one limit of a quota, or makes the quota.
func (s *shell) putQuota(ctx context.Context, path string, option byte, value int64) error {
	limits := limitsOf(path)
	data, stat, err := s.c.Get(ctx, limits)
	if err == nil {
		q := parseQuota(data)
		*quotaField(&q, option) = value
		_, err = s.c.Set(ctx, limits, []byte(q.LimitsText()), stat.Version)
		return err
	}
	if !errors.Is(err, zk.ErrNoNode) {
		return err
	}
	for i := len(proto.QuotaPath) + 1; i < len(limits); i++ {
		if limits[i] != '/' {
			continue
		}
		if _, err := s.c.Create(ctx, limits[:i], nil, zk.OpenACL, 0); err != nil && !errors.Is(err, zk.ErrNodeExists) {
			return err
		}
	}
	q := parseQuota(nil)
	*quotaField(&q, option) = value
	if _, err := s.c.Create(ctx, limits, []byte(q.LimitsText()), zk.OpenACL, 0); err != nil {
		return err
	}
	// The server fills in the real usage.
	_, err = s.c.Create(ctx, statsOf(path), []byte("count=0,bytes=0"), zk.OpenACL, 0)
	return err
}

func (s *shell) warnOfUsage(ctx context.Context, path, what string, value int64) error {
	data, _, err := s.c.Get(ctx, statsOf(path))
	if err != nil {
		return err
	}
	q := parseQuota(data)
	used := q.Bytes
	if what == "num" {
		what, used = "count", q.Count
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
	limits := limitsOf(path)
	data, stat, err := s.c.Get(ctx, limits)
	if errors.Is(err, zk.ErrNoNode) {
		return badf("Quota does not exist for %s", a.word(0))
	} else if err != nil {
		return err
	}
	if option != 0 {
		q := parseQuota(data)
		*quotaField(&q, option) = -1
		_, err := s.c.Set(ctx, limits, []byte(q.LimitsText()), stat.Version)
		return s.done(a, err)
	}
	for _, p := range []string{limits, statsOf(path)} {
		if err := s.c.Delete(ctx, p, zk.AnyVersion); err != nil && !errors.Is(err, zk.ErrNoNode) {
			return err
		}
	}
	// Delete the parents that no other quota needs.
	for p := proto.QuotaPath + path; p != proto.QuotaPath; p = p[:strings.LastIndexByte(p, '/')] {
		if err := s.c.Delete(ctx, p, zk.AnyVersion); err != nil {
			if errors.Is(err, zk.ErrNotEmpty) {
				break
			}
			return err
		}
	}
	return s.done(a, nil)
}
