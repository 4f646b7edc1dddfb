// SPDX-License-Identifier: Apache-2.0

package kerberos

import (
	"context"
	"log/slog"
	"net"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"paddock/internal/security/jaas"
	"paddock/internal/test/kdctest"
)

// A journal is a log that a test can wait on.
type journal chan slog.Record

func (j journal) Enabled(context.Context, slog.Level) bool      { return true }
func (j journal) WithAttrs([]slog.Attr) slog.Handler            { return j }
func (j journal) WithGroup(string) slog.Handler                 { return j }
func (j journal) Handle(_ context.Context, r slog.Record) error { j <- r; return nil }

// next expects a message, and returns when it was logged and the time in it, if any.
func (j journal) next(t *testing.T, message string) (at, until time.Time) {
	t.Helper()
	select {
	case r := <-j:
		if !strings.Contains(r.Message, message) {
			t.Fatalf("logged %q, want %q", r.Message, message)
		}
		r.Attrs(func(a slog.Attr) bool {
			until, _ = a.Value.Any().(time.Time)
			return false
		})
		at = r.Time
	case <-time.After(time.Minute):
		t.Fatalf("%q was not logged", message)
	}
	return at, until
}

func startLogin(t *testing.T, e jaas.Entry, conf string) (*Login, journal) {
	t.Helper()
	j := make(journal, 100)
	l, err := NewLogin(e, Config{File: conf}, slog.New(j))
	wantError(t, err, "")
	t.Cleanup(l.Close)
	return l, j
}

func acceptorOf(k *kdctest.KDC) *Acceptor {
	return must(NewAcceptor(withKeytab(service, k.Keytab(service)), Config{File: k.Conf}, nil))
}

func wantAlice(t *testing.T, l *Login, a *Acceptor) {
	t.Helper()
	s := a.Server()
	if err := converse(l.Client(t.Context(), service), s); err != nil || !s.Done() || s.Identity() != alice {
		t.Errorf("got identity %q, %v", s.Identity(), err)
	}
}

func TestKerberosLogin(t *testing.T) {
	k := kdctest.Start(t)
	a, keys, cache := acceptorOf(k), k.Keytab("bob", "alice"), k.Cache("alice")
	t.Setenv("KRB5CCNAME", "FILE:"+cache)
	for name, row := range map[string]struct {
		entry    jaas.Entry
		defaults string
	}{
		"keytab":           {withKeytab("alice", keys), ""},
		"default keytab":   {withKeytab(alice, ""), "default_keytab_name = FILE:" + keys},
		"UDP":              {withKeytab(alice, keys), "udp_preference_limit = 4096"},
		"cache":            {withCache(cache), ""},
		"default cache":    {withCache("", "principal=alice"), ""},
		"cache of another": {withKeytab(alice, keys, "useTicketCache=true", "ticketCache="+k.Cache("bob")), ""},
	} {
		t.Run(name, func(t *testing.T) {
			l, _ := startLogin(t, row.entry, file(t, "[libdefaults]\n"+row.defaults+"\ninclude "+k.Conf))
			var clients sync.WaitGroup
			for range 8 {
				clients.Go(func() { wantAlice(t, l, a) })
			}
			clients.Wait()
			wantError(t, converse(l.Client(t.Context(), "zookeeper/other"), a.Server()), "S_PRINCIPAL_UNKNOWN")
			l.Close()
			wantError(t, converse(l.Client(t.Context(), service), a.Server()), errClosed.Error())
		})
	}
}

// Each round changes the keys of both sides to one type. The acceptor keeps running.
func TestKerberosNewKeys(t *testing.T) {
	k := kdctest.Start(t)
	a, keys := acceptorOf(k), k.Keytab("alice")
	for _, kind := range []string{"aes128-sha2", "aes256-sha2", "aes128-cts", "aes256-cts"} {
		k.Admin("ktadd", "-k", a.path, "-e", kind+":normal", service)
		k.Admin("setstr", service, "session_enctypes", kind)
		k.Admin("cpw", "-randkey", "alice")
		l, log := startLogin(t, withKeytab(alice, keys), k.Conf)
		log.next(t, "login failed")
		k.Admin("ktadd", "-k", keys, "-e", kind+":normal", "alice")
		wantAlice(t, l, a)
		if got := l.cached(service).key.KeyType; got != encryptionTypes(kind, aes)[0] {
			t.Errorf("%s: the session key has type %d", kind, got)
		}
		l.Close()
	}
}

func TestKerberosRenewsBeforeTheTicketEnds(t *testing.T) {
	t.Parallel()
	k := kdctest.Start(t)
	a, keys := acceptorOf(k), k.Keytab("alice")
	k.Admin("modprinc", "-maxlife", "10s", "alice")
	renewable := k.Cache("alice", "-r", "1h")
	// A short -r is not enough. The KDC's clock can be a second behind that of kinit, which leaves a second to renew.
	k.Admin("modprinc", "-allow_renewable", "alice")
	replaced, last := k.Cache("alice"), k.Cache("alice")
	k.Admin("modprinc", "+allow_renewable", "alice")
	logins, logs, ends := map[string]*Login{}, map[string]journal{}, map[string]time.Time{}
	for name, e := range map[string]jaas.Entry{
		"keytab": withKeytab(alice, keys), "renewable": withCache(renewable), "kinit": withCache(replaced), "not renewable": withCache(last),
	} {
		logins[name], logs[name] = startLogin(t, e, k.Conf)
		_, ends[name] = logs[name].next(t, "logged in")
		wantAlice(t, logins[name], a)
	}
	k.Admin("modprinc", "-maxlife", "1h", "alice")
	wantError(t, os.Rename(k.Cache("alice"), replaced), "")
	for name, l := range logins {
		t.Run(name, func(t *testing.T) {
			end := ends[name]
			<-time.After(time.Until(end)) // the end of the first tickets
			if name == "not renewable" {
				logs[name].next(t, "login failed")
				wantError(t, converse(l.Client(t.Context(), service), a.Server()), "run kinit")
				return
			}
			if at, until := logs[name].next(t, "logged in"); !at.Before(end) || !until.After(end) {
				t.Errorf("a ticket that ends at %v was renewed at %v until %v", end, at, until)
			}
			wantAlice(t, l, a)
			if !l.cached(service).end.After(end) {
				t.Error("the login used a service ticket that has ended")
			}
		})
	}
}

func TestKerberosOutageOfTheKDC(t *testing.T) {
	t.Parallel()
	k := kdctest.Start(t)
	k.Stop()
	a := acceptorOf(k)
	l, log := startLogin(t, withKeytab(alice, k.Keytab("alice")), k.Conf)
	log.next(t, "login failed")
	wantError(t, converse(l.Client(t.Context(), service), a.Server()), k.Addr)
	k.Resume()
	log.next(t, "logged in")
	wantAlice(t, l, a)
	k.Stop()
	wantAlice(t, l, a)
}

func TestKerberosAcrossRealms(t *testing.T) {
	t.Parallel()
	ours, theirs := kdctest.Start(t), kdctest.StartRealm(t, "OTHER.TEST")
	for _, k := range []*kdctest.KDC{ours, theirs} {
		k.Admin("addprinc", "-pw", "trust", "krbtgt/OTHER.TEST@"+realm)
	}
	conf := file(t, "include "+ours.Conf+"\ninclude "+theirs.Conf+"\n[domain_realm]\nlocalhost = OTHER.TEST")
	l, _ := startLogin(t, withKeytab("alice", ours.Keytab("alice")), conf)
	wantAlice(t, l, acceptorOf(theirs))
	wantError(t, converse(l.Client(t.Context(), service+"@"+realm), acceptorOf(ours).Server()), "")
}

func TestContextBoundsTheWaitForASilentKDC(t *testing.T) {
	silent := must(net.Listen("tcp", "127.0.0.1:0"))
	defer silent.Close()
	conf := Config{File: file(t, "[libdefaults]\nudp_preference_limit = 1"), Realm: realm, KDC: silent.Addr().String()}
	l := must(NewLogin(withKeytab(alice, keytabFile(t, newKeytab("alice", aes[0]))), conf, nil))
	defer l.Close()
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Millisecond)
	defer cancel()
	_, err := l.Client(ctx, service).Start()
	wantError(t, err, "waiting for the KDC: context deadline exceeded")
}

func TestUnusableEntries(t *testing.T) {
	keys := newKeytab("alice", aes[0])
	good, data := keytabFile(t, keys), string(must(keys.Marshal()))
	for name, row := range map[string]struct {
		entry           jaas.Entry
		login, acceptor string
	}{
		"no source":       {entry("principal=alice", "keyTab="+good), "useKeyTab=true", "useKeyTab=true"},
		"no principal":    {withKeytab("", good), "a principal", "a principal"},
		"any principal":   {withKeytab("*", good), "a principal", ""},
		"other principal": {withKeytab("bob", good), alice, "no key of bob@" + realm},
		"missing":         {withKeytab(alice, good+".gone"), good + ".gone", good + ".gone"},
		"truncated":       {withKeytab(alice, file(t, data[:len(data)-1])), "corrupt", "corrupt"},
		"RC4":             {withKeytab(alice, keytabFile(t, newKeytab("alice", rc4))), "allow_weak_crypto", "allow_weak_crypto"},
		"empty cache":     {withCache(file(t, "")), "not a ticket cache", "useKeyTab=true"},
		"keyring":         {withCache("KEYRING:persistent:1"), "type KEYRING", "useKeyTab=true"},
	} {
		t.Run(name, func(t *testing.T) {
			_, err := NewLogin(row.entry, offline(t), nil)
			wantError(t, err, row.login)
			if strings.Contains(err.Error(), string(keys.Entries[0].Key.KeyValue)) {
				t.Error("the error contains the key")
			}
			_, err = NewAcceptor(row.entry, offline(t), nil)
			wantError(t, err, row.acceptor)
		})
	}
}

func TestReadableKeytabIsWarnedAbout(t *testing.T) {
	path := keytabFile(t, newKeytab("alice", aes[0]))
	wantError(t, os.Chmod(path, 0o644), "")
	output := must(os.Create(file(t, "")))
	defer output.Close()
	log := slog.New(slog.NewTextHandler(output, nil))
	must(NewAcceptor(withKeytab(alice, path), offline(t), log))
	must(NewLogin(withKeytab(alice, path), offline(t), log)).Close()
	if text := string(must(os.ReadFile(output.Name()))); strings.Count(text, path) != 2 {
		t.Errorf("want a warning of each side:\n%s", text)
	}
}
