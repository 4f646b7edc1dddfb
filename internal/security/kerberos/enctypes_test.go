// SPDX-License-Identifier: Apache-2.0

package kerberos

import (
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"testing"

	"github.com/jcmturner/gokrb5/v8/types"

	"paddock/internal/test/kdctest"
)

// withDefaults returns the path of conf with more lines in [libdefaults].
func withDefaults(t testing.TB, conf, lines string) string {
	return file(t, "[libdefaults]\n"+lines+"\ninclude "+conf)
}

func weakKey(kind int32) types.EncryptionKey { return newKeytab(service, kind).Entries[0].Key }

func TestWeakTypesNeedPermission(t *testing.T) {
	for lines, want := range map[string]string{ // permitted, and requested at a login
		"":                          "[18 17 20 19] [18 17 20 19]",
		"allow_weak_crypto = false": "[18 17 20 19] [18 17 20 19]",
		"allow_weak_crypto = True":  "[18 17 20 19 16 23] [18 17 20 19 16 23]",
		"default_tkt_enctypes = arcfour-hmac-md5": "[18 17 20 19 23] [23]",

		"permitted_enctypes = rc4-hmac des3-cbc-sha1 des-cbc-crc aes256-cts": "[18 23 16] [18 23 16]",
		"permitted_enctypes = aes256-cts\ndefault_tkt_enctypes = rc4":        "[18] [23]",
		"permitted_enctypes = aes256-cts\nallow_weak_crypto = true":          "[18] [18]",
		"permitted_enctypes = DEFAULT -aes -rc4\nallow_weak_crypto = yes":    "[16] [16]",
	} {
		d := must(Config{File: withDefaults(t, offline(t).File, lines)}.load()).LibDefaults
		if got := fmt.Sprint(d.PermittedEnctypeIDs, d.DefaultTktEnctypeIDs); got != want {
			t.Errorf("%q: got %s, want %s", lines, got, want)
		}
	}
}

func TestWeakKeysWorkWithAWarning(t *testing.T) {
	for kind, name := range map[int32]string{rc4: "rc4", des3: "des3", aes[0]: "aes"} {
		i, _ := newIssuer(t)
		i.keys = newKeytab(service, kind)
		var log strings.Builder
		conf := Config{File: withDefaults(t, offline(t).File, "permitted_enctypes = "+name)}
		a := must(NewAcceptor(withKeytab(service, keytabFile(t, i.keys)), conf, slog.New(slog.NewTextHandler(&log, nil))))
		wantError(t, converse(clientWith(t, i.issue()), a.Server()), "")
		if strings.Contains(log.String(), "RC4 or 3DES") == (name == "aes") {
			t.Errorf("%s: logged %q", name, &log)
		}
	}
}

func TestWeakToken(t *testing.T) {
	for kind, f := range weakFormats {
		key := weakKey(kind)
		for n := range 9 { // every length of the padding
			id := strings.Repeat("x", n)
			if got, err := fromClient.unwrapLayer(key, must(fromClient.wrap(key, 1, noLayer+id))); got != id || err != nil {
				t.Errorf("type %d: got %q, %v; want %q", kind, got, err, id)
			}
		}
		token, header := must(fromClient.wrap(key, 1, noLayer)), mechanismOID+f.header
		message := must(unframe(header, token))
		bad := [][]byte{must(fromServer.wrap(key, 1, noLayer)), must(fromClient.wrap(weakKey(kind), 1, noLayer))}
		for i := 4; i < len(message); i++ { // the sequence number is not checked
			changed := slices.Clone(message)
			changed[i]++
			bad = append(bad, frame(header, changed), frame(header, message[:i]))
		}
		for _, b := range bad {
			if _, err := fromClient.unwrapLayer(key, b); err == nil {
				t.Errorf("type %d: accepted %x for %x", kind, b, token)
			}
		}
	}
}

func TestKerberosLoginWithWeakKeys(t *testing.T) {
	for _, kind := range []string{"rc4-hmac", "des3-cbc-sha1"} {
		t.Run(kind, func(t *testing.T) {
			k := kdctest.StartWeak(t, kind)
			a := acceptorOf(k)
			l, j := startLogin(t, withKeytab(alice, k.Keytab(alice)), k.Conf)
			j.next(t, "RC4 or 3DES")
			wantAlice(t, l, a)
		})
	}
}
