// SPDX-License-Identifier: Apache-2.0

package subtree

import (
	"slices"
	"testing"

	"paddock/zk"
)

func TestChoose(t *testing.T) {
	user := func(name string) []zk.ACL { return []zk.ACL{{Perms: zk.PermAll, Scheme: "sasl", ID: name}} }
	open, ann, bob, cat := zk.OpenACL, user("ann"), user("bob"), user("cat")
	shared := slices.Concat(ann, zk.ReadACL)
	all, writes := withheld(ann), withheld(shared)
	anyAddress := []zk.ACL{{Perms: zk.PermAll, Scheme: "ip", ID: "0.0.0.0/0"}}
	for name, tt := range map[string]struct {
		facts facts // a missing protector is open
		want  choice
	}{
		"the source's":                 {facts{source: ann, parent: bob}, choice{ann, asSource}},
		"an open one below a closed":   {facts{source: open, parent: bob}, choice{open, asSource}},
		"it replaces a closed one":     {facts{source: ann, existing: bob, overwrites: true}, choice{ann, asSource}},
		"an open one replaces none":    {facts{source: open, existing: bob, overwrites: true}, choice{bob, keptClosed}},
		"nor does one for any address": {facts{source: anyAddress, existing: bob, overwrites: true}, choice{bob, keptClosed}},
		"but it is a difference":       {facts{source: open, existing: bob}, choice{open, asSource}},

		"none, and it exists":   {facts{existing: open, parent: ann, overwrites: true}, choice{open, asSource}},
		"recreated closed":      {facts{existing: bob, recreated: true, parent: ann}, choice{bob, keptClosed}},
		"recreated open":        {facts{existing: open, recreated: true, parent: ann}, choice{ann, inherited}},
		"the parent's":          {facts{parent: shared}, choice{shared, inherited}},
		"an open parent":        {facts{parent: anyAddress}, choice{open, inherited}},
		"an unreadable parent":  {facts{}, choice{nil, inherited}},
		"a listed parent":       {facts{parent: ann, targetProtector: ann, parentProtects: true}, choice{open, inherited}},
		"listed itself":         {facts{parent: open, parentProtector: ann}, choice{ann, inherited}},
		"listed, closed parent": {facts{parent: bob, parentProtector: ann}, choice{bob, inherited}},
		"below a closed root":   {facts{parent: shared, topLevel: true}, choice{open, inherited}},
		"a top-level parent":    {facts{parent: shared, topLevel: true, sourceRoot: bob}, choice{bob, inherited}},
		"below an open root":    {facts{parent: open, topLevel: true, sourceRoot: bob}, choice{open, inherited}},

		"out of a protector":        {facts{source: open, sourceProtector: ann}, choice{ann, closedCopy}},
		"out of a read-only one":    {facts{source: open, sourceProtector: shared}, choice{shared, closedCopy}},
		"closed by itself":          {facts{source: bob, sourceProtector: ann}, choice{bob, asSource}},
		"to another protector":      {facts{source: open, sourceProtector: ann, targetProtector: cat}, choice{open, asSource}},
		"to a weaker one":           {facts{source: open, sourceProtector: ann, targetProtector: shared}, choice{ann, closedCopy}},
		"public and in place":       {facts{source: open, sourceProtector: ann, existing: open, unchanged: true}, choice{open, asSource}},
		"closed by an earlier copy": {facts{source: open, sourceProtector: ann, existing: ann, overwrites: true}, choice{ann, closedCopy}},

		"an unknown list":          {facts{source: open, sourceMayWithhold: all}, choice{open, undecided}},
		"it may be read-only":      {facts{source: open, sourceMayWithhold: writes}, choice{open, undecided}},
		"the list does not matter": {facts{source: bob, sourceMayWithhold: all}, choice{bob, asSource}},
		"it may be listed itself":  {facts{parent: open, targetMayWithhold: all}, choice{open, undecided}},
		"but its parent is closed": {facts{parent: ann, targetMayWithhold: all}, choice{ann, inherited}},
		"to a certain protector": {
			facts{source: open, sourceMayWithhold: all, targetProtector: cat}, choice{open, asSource}},
		"to a possible protector": {
			facts{source: open, sourceProtector: ann, targetMayWithhold: all}, choice{open, undecided}},
		"to a possible weaker one": {
			facts{source: open, sourceProtector: ann, targetMayWithhold: writes}, choice{ann, closedCopy}},
	} {
		f := tt.facts
		for _, list := range []*[]zk.ACL{&f.sourceProtector, &f.targetProtector, &f.parentProtector} {
			if *list == nil {
				*list = open
			}
		}
		if got := f.choose(); !slices.Equal(got.acl, tt.want.acl) || got.reason != tt.want.reason {
			t.Errorf("%s: got %v, want %v", name, got, tt.want)
		}
	}
}
