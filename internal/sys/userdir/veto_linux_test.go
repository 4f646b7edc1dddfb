// SPDX-License-Identifier: Apache-2.0

package userdir

import (
	"errors"
	"os"
	"sync"
	"syscall"
	"testing"
)

// vetoedCalls change the directory home/data, which has a file with the name secret.
var vetoedCalls = map[string]func(Writer) error{
	"empty": func(w Writer) error {
		f, err := w.OpenFile("home/data/secret", os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
		if err != nil {
			return err
		}
		return f.Close()
	},
	"mkdir":  func(w Writer) error { return w.MkdirAll("home/data/new/", 0o700) },
	"rename": func(w Writer) error { return w.Rename("home/data/secret", "home/new") },
	"link":   func(w Writer) error { return w.Link("home/own", "home/data/new") },
	"remove": func(w Writer) error { return w.Remove("home/data/secret") },
}

// eachVetoedCall runs test as root and as alice. home/data is a link to home/first, and home/second is like it.
func eachVetoedCall(t *testing.T, test func(t *testing.T, call func(Writer) error)) {
	for user, uid := range map[string]int{"root": 0, "alice": alice} {
		for name, call := range vetoedCalls {
			t.Run(user+"/"+name, func(t *testing.T) {
				enterHost(t)
				must(t, os.Chmod(".", 0o711))
				must(t, syscall.Seteuid(uid))
				defer func() { must(t, syscall.Seteuid(0)) }()
				must(t, WriteFile("home/own", nil, 0o600))
				for _, dir := range []string{"home/first", "home/second"} {
					must(t, Mkdir(dir, 0o700))
					must(t, WriteFile(dir+"/secret", []byte("secret"), 0o600))
				}
				must(t, os.Symlink("first", "home/data"))
				test(t, call)
			})
		}
	}
}

func TestVetoPreventsAChange(t *testing.T) {
	eachVetoedCall(t, func(t *testing.T, call func(Writer) error) {
		before := describe(t, "home")
		refusal := errors.New("refused")
		if err := call(Writer{Veto: func() error { return refusal }}); !errors.Is(err, refusal) {
			t.Errorf("got %v", err)
		}
		if after := describe(t, "home"); after != before {
			t.Errorf("the files changed from\n%s to\n%s", before, after)
		}
	})
}

func TestSwitchAfterTheVetoRedirectsNothing(t *testing.T) {
	eachVetoedCall(t, func(t *testing.T, call func(Writer) error) {
		first, second := describe(t, "home/first"), describe(t, "home/second")
		switchLink := func() error { return errors.Join(os.Remove("home/data"), os.Symlink("second", "home/data")) }
		must(t, call(Writer{Veto: switchLink}))
		if describe(t, "home/first") == first || describe(t, "home/second") != second {
			t.Errorf("want a change only in home/first, got\n%s", describe(t, "home"))
		}
	})
}

// Unlike root, another user needs no checks of links, and keeps what it creates in a shared directory.
func TestVetoAddsNoRulesForOtherUsers(t *testing.T) {
	enterHost(t)
	makeDir(t, "shared", bob, bob, 0o777)
	makeLink(t, "../home/file", "shared/link", bob)
	defer func(usual func(string)) { Warn = usual }(Warn)
	Warn = func(text string) { t.Error(text) }
	warnOnce = sync.Once{}
	must(t, syscall.Seteuid(alice))
	defer func() { must(t, syscall.Seteuid(0)) }()
	w := Writer{Veto: func() error { return nil }}
	for _, name := range []string{"shared/link", "shared/file"} {
		f, err := w.OpenFile(name, os.O_WRONLY|os.O_CREATE, 0o600)
		must(t, err)
		must(t, f.Close())
	}
	wantOwner(t, alice, "home/file", "shared/file")
}
