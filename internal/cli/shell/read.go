// SPDX-License-Identifier: Apache-2.0

package shell

import (
	"context"
	"encoding/base64"
	"fmt"
	"slices"
	"strings"

	"paddock/internal/ops/znodes/subtree"
	"paddock/internal/ops/znodes/znode"
	"paddock/zk"
)

// oldWatch accepts the deprecated form "get path watch", in which any second word asks for a
// watch, as zkCli does. A single command in this form does not wait for the event. A second
// path is not accepted, because it would be silently ignored.
func (s *shell) oldWatch(cmd *command, a *arguments) {
	if len(a.words) != 2 || strings.HasPrefix(a.words[1], "/") {
		return
	}
	s.warnVerbatim("'%s path [watch]' has been deprecated. Please use '%s' instead.", cmd.name, cmd.synopsis())
	a.words = a.words[:1]
	if s.fromStdin {
		a.values['w'] = ""
	}
}

// waitFor waits for the event of a watch and prints it. If commands come from stdin, it
// returns at once, and the event is printed when it arrives.
func (s *shell) waitFor(ctx context.Context, watch <-chan zk.Event) error {
	if watch == nil {
		return nil
	}
	if s.fromStdin {
		s.watches = append(s.watches, watch)
		return nil
	}
	select {
	case ev := <-watch:
		s.printEvent(ev)
		return ev.Err
	case <-ctx.Done():
		return ctx.Err()
	}
}

func runLs(ctx context.Context, s *shell, a *arguments) error {
	path := a.word(0)
	if a.has('R') {
		return s.listSubtree(ctx, path, a.has('w') && s.fromStdin)
	}
	var watch <-chan zk.Event
	names, stat, err := []string(nil), zk.Stat{}, error(nil)
	if a.has('w') {
		names, stat, watch, err = s.c.ChildrenWatch(ctx, path)
	} else {
		names, stat, err = s.c.ChildrenWithStat(ctx, path)
	}
	if err != nil {
		return err
	}
	if err := s.answerWithStat(a, stat, znode.JSON{Path: path, Stat: znode.StatOf(stat), Children: sorted(names)}, listOf(names)); err != nil {
		return err
	}
	return s.waitFor(ctx, watch)
}

// listSubtree is ls -R. With watch it watches, as zkCli does, the data of root and each list of children.
func (s *shell) listSubtree(ctx context.Context, root string, watch bool) error {
	if watch {
		_, _, data, err := s.c.GetWatch(ctx, root)
		if err != nil {
			return err
		}
		if err := s.waitFor(ctx, data); err != nil {
			return err
		}
	}
	// zkCli's order is the children of a znode, sorted, and then what is below each of them.
	return s.survey(ctx, root, subtree.Reading{Watch: watch}, func(n *subtree.Node) error {
		if err := s.waitFor(ctx, n.Watch); err != nil {
			return err
		}
		if n.Depth == 0 {
			if err := s.answer(object{"path": root}, root); err != nil {
				return err
			}
		}
		for _, name := range n.Children {
			path := subtree.Join(n.Path, name)
			if err := s.answer(object{"path": path}, path); err != nil {
				return err
			}
			if err := ctx.Err(); err != nil {
				return err
			}
		}
		return nil
	})
}

func runGet(ctx context.Context, s *shell, a *arguments) error {
	if a.has('r') {
		return s.printRaw(ctx, a)
	}
	var watch <-chan zk.Event
	data, stat, err := []byte(nil), zk.Stat{}, error(nil)
	if a.has('w') {
		data, stat, watch, err = s.c.GetWatch(ctx, a.word(0))
	} else {
		data, stat, err = s.c.Get(ctx, a.word(0))
	}
	if err != nil {
		return err
	}
	z := znode.JSON{Path: a.word(0), Stat: znode.StatOf(stat), Data: znode.DataOf(data)}
	if a.has('b') || a.has('x') {
		z.Data = znode.Data{Base64: &data}
	}
	if err := s.answerWithStat(a, stat, z, dataText(a, data)); err != nil {
		return err
	}
	return s.waitFor(ctx, watch)
}

// printRaw is get --raw. It prints nothing but the data, so that set -f stores the same bytes.
func (s *shell) printRaw(ctx context.Context, a *arguments) error {
	if len(a.values) > 1 || s.json {
		return badf("--raw prints only the data, so it cannot be combined with another option")
	}
	data, _, err := s.c.Get(ctx, a.word(0))
	if err != nil {
		return err
	}
	_, err = fmt.Fprint(s.out, s.out.safe(string(data)))
	return err
}

// dataText formats data as the options of get ask.
func dataText(a *arguments, data []byte) string {
	if data == nil {
		data = []byte("null") // zkCli's word for no data at all
	}
	switch {
	case a.has('b'):
		return base64.StdEncoding.EncodeToString(data)
	case a.has('x'):
		return hexDump(data)
	}
	return string(data)
}

func runStat(ctx context.Context, s *shell, a *arguments) error {
	path := a.word(0)
	stat, ok, watch, err := zk.Stat{}, false, (<-chan zk.Event)(nil), error(nil)
	if a.has('w') {
		stat, ok, watch, err = s.c.ExistsWatch(ctx, path)
	} else {
		stat, ok, err = s.c.Exists(ctx, path)
	}
	switch {
	case err != nil:
		return err
	case !ok && watch == nil:
		return &zk.Error{Op: "exists", Path: path, Code: zk.ErrNoNode}
	case !ok:
		s.warnVerbatim("Node does not exist: %s", path)
	case s.json:
		writeJSON(s.out, znode.JSON{Path: path, Stat: znode.StatOf(stat)})
	default:
		printStat(s.out, &stat)
	}
	return s.waitFor(ctx, watch)
}

func runGetACL(ctx context.Context, s *shell, a *arguments) error {
	acl, stat, err := s.c.GetACL(ctx, a.word(0))
	if err != nil {
		return err
	}
	return s.answerWithStat(a, stat, znode.JSON{Path: a.word(0), Stat: znode.StatOf(stat), ACL: znode.ACLOf(acl)}, aclLines(acl)...)
}

func runAllChildrenNumber(ctx context.Context, s *shell, a *arguments) error {
	n, err := s.c.AllChildrenNumber(ctx, a.word(0))
	if err != nil {
		return err
	}
	return s.answer(object{"path": a.word(0), "count": n}, fmt.Sprint(n))
}

func runEphemerals(ctx context.Context, s *shell, a *arguments) error {
	if prefix := a.word(0); prefix != "" && prefix[0] != '/' {
		s.warnVerbatim("Path must start with / character") // zkCli fails here, but scripts may rely on the empty list
	}
	paths, err := s.c.GetEphemerals(ctx, a.word(0))
	if err != nil {
		return err
	}
	return s.answer(object{"paths": sorted(paths)}, listOf(paths))
}

func runSync(ctx context.Context, s *shell, a *arguments) error {
	if err := s.c.Sync(ctx, a.word(0)); err != nil {
		return err
	}
	return s.answer(object{"path": a.word(0)}, "Sync is OK")
}

func runWhoAmI(ctx context.Context, s *shell, _ *arguments) error {
	ids, err := s.c.WhoAmI(ctx)
	if err != nil {
		return err
	}
	list, lines := []object{}, []string{"Auth scheme: User"}
	for _, id := range ids {
		list = append(list, object{"scheme": id.Scheme, "user": id.User})
		lines = append(lines, id.Scheme+": "+id.User)
	}
	slices.Sort(lines[1:])
	return s.answer(object{"ids": list}, lines...)
}

func runConfig(ctx context.Context, s *shell, a *arguments) error {
	var watch <-chan zk.Event
	data, stat, err := []byte(nil), zk.Stat{}, error(nil)
	if a.has('w') {
		data, stat, watch, err = s.c.GetConfigWatch(ctx)
	} else {
		data, stat, err = s.c.GetConfig(ctx)
	}
	if err != nil {
		return err
	}
	text := string(data)
	if a.has('c') {
		text = clientConfig(text)
	}
	if err := s.answerWithStat(a, stat, object{"config": text, "stat": znode.StatOf(stat)}, text); err != nil {
		return err
	}
	return s.waitFor(ctx, watch)
}

// clientConfig returns the version and the client addresses of a configuration.
func clientConfig(text string) string {
	version, addresses := "", []string{}
	for line := range strings.Lines(text) {
		key, value, _ := strings.Cut(strings.TrimSpace(line), "=")
		switch _, client, ok := strings.Cut(value, ";"); {
		case key == "version":
			version = value
		case strings.HasPrefix(key, "server.") && ok:
			addresses = append(addresses, client)
		}
	}
	return version + " " + strings.Join(addresses, ",")
}
