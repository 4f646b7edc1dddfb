// SPDX-License-Identifier: Apache-2.0

//go:build unix

package main

import (
	"context"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"paddock/internal/test/certtest"
	"paddock/internal/test/golden"
	"paddock/internal/test/servertest"
	"paddock/zk"
)

// canary is a part of every secret in these tests, right or wrong.
const canary = certtest.Password

const jaasWithSecrets = `Server { DigestLoginModule required user_bob="` + canary + `"; };
QuorumServer { DigestLoginModule required user_peer="` + canary + `"; };
QuorumLearner { DigestLoginModule required username="peer" password="` + canary + `"; };`

// withSecrets returns an ensemble of one that has every kind of secret, and the files that hold them.
func withSecrets(t *testing.T, jaas, extra string) (e *servertest.Ensemble, files []string) {
	write := func(dir, name, text string) string {
		file := filepath.Join(dir, name)
		must(t, os.WriteFile(file, []byte(text), 0o600))
		files = append(files, file)
		return file
	}
	ca, dir := certtest.NewCA(t), t.TempDir()
	p12, jks := ca.Issue("a").KeyStore(certtest.PKCS12), ca.Issue("b").KeyStore(certtest.JKS)
	e = servertest.NewEnsemble(t, "p", servertest.Options{
		Command: paddock("server", "--verbose", "--set", "SASLAuthenticationProvider.superPassword="+canary).Args,
		JVMFlags: "-Dzookeeper.ensembleAuthName=" + canary + " -Djavax.net.ssl.keyStorePassword=" + canary +
			" -Djava.security.auth.login.config=" + write(dir, "jaas.conf", jaas),
		Settings: map[string]string{
			"quickFailover":                    "false",
			"standaloneEnabled":                "false",
			"authProvider.1":                   "EnsembleAuthenticationProvider",
			"saslUser.al":                      canary,
			"client.portUnification":           "true",
			"ssl.keyStore.location":            p12,
			"ssl.keyStore.password":            canary,
			"ssl.trustStore.location":          ca.TrustStore(certtest.PEM),
			"sslQuorum":                        "true",
			"ssl.quorum.keyStore.location":     jks,
			"ssl.quorum.keyStore.passwordPath": write(dir, "password", canary),
			"ssl.quorum.trustStore.location":   ca.TrustStore(certtest.PEM),
			"quorum.auth.enableSasl":           "true",
		},
	})
	e.Extra = extra
	cfg := e.Server(1).ConfigFile()
	write(filepath.Dir(cfg), "java.env", "JVMFLAGS=-Dzookeeper.DigestAuthenticationProvider.superDigest=super:"+canary)
	return e, append(files, cfg, p12, jks)
}

func checkNoSecret(t *testing.T, where, text string, secret []byte) {
	t.Helper()
	for _, form := range []string{string(secret), hex.EncodeToString(secret), base64.RawStdEncoding.EncodeToString(secret)} {
		if strings.Contains(text, form) {
			t.Errorf("%s shows %q:\n%s", where, form, text)
		}
	}
}

func TestRunningServerShowsNoSecret(t *testing.T) {
	t.Setenv("GOTRACEBACK", "system") // all frames, and the registers
	e, _ := withSecrets(t, jaasWithSecrets, "")
	e.Start()
	s := e.Server(e.Leader())
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()

	if _, err := zk.Connect(ctx, s.Addr(), zk.WithSASL(zk.DigestMD5("bob", canary+"?"))); !errors.Is(err, zk.ErrAuthFailed) {
		t.Errorf("a wrong password: %v", err)
	}
	c, err := zk.Connect(ctx, s.Addr(), zk.WithSASL(zk.DigestMD5("bob", canary)))
	must(t, err)
	defer c.Detach()
	must(t, c.AddAuth(ctx, "digest", []byte(canary))) // without a colon, all of it is the user's name
	must(t, c.AddAuth(ctx, "ensemble", []byte(canary)))
	passwd, shown := c.Passwd(), map[string]string{}
	for _, word := range strings.Fields("conf envi cons dump mntr srvr stat") {
		if shown[word], err = golden.FourLetterWord(s.Addr(), []byte(word)); strings.Count(shown[word], "\n") < 2 {
			t.Errorf("%s: %q, %v", word, shown[word], err)
		}
	}
	if err := c.AddAuth(ctx, "unknown:"+canary, []byte(canary)); !errors.Is(err, zk.ErrAuthFailed) {
		t.Errorf("an unknown scheme: %v", err)
	}
	s.Log.Await(t, "authentication with scheme")
	s.Process().Signal(syscall.SIGABRT) // the runtime reports it as it reports a crash
	s.Process().Wait(t)
	s.Log.Await(t, ".runServer(")

	shown["the log"] = s.Log.String()
	for where, text := range shown {
		checkNoSecret(t, where, text, []byte(canary))
		checkNoSecret(t, where, text, passwd)
	}
}

func TestRefusedStartShowsNoSecret(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct{ jaas, extra, want string }{
		"wrong password":   {jaasWithSecrets, "ssl.keyStore.password=x" + canary, "password"},
		"no closing quote": {`Server { M required user_bob="` + canary, "", "jaas.conf"},
		"no equals sign":   {`Server { M required user_bob "` + canary + `"; };`, "", "jaas.conf"},
		"blank in a value": {`Server { M required user_bob=x ` + canary + `; };`, "", "jaas.conf"},
		"no flag":          {`Server { M "` + canary + `"; };`, "", "jaas.conf"},
		"not a JAAS file":  {canary, "", "jaas.conf"},
		"bad escape":       {jaasWithSecrets, `saslUser.eve=\u` + canary, "saslUser.eve"},
	} {
		t.Run(name, func(t *testing.T) {
			e, _ := withSecrets(t, tt.jaas, tt.extra)
			e.Start()
			s := e.Server(1)
			if status := s.Process().Wait(t); status == 0 || s.Log.Lines("paddock:", tt.want) == nil {
				t.Errorf("exit status %d, want a refusal with %q", status, tt.want)
			}
			checkNoSecret(t, "the log", s.Log.String(), []byte(canary))
		})
	}
}

func TestOpenFilesWithSecretsAreNamed(t *testing.T) {
	t.Parallel()
	for mode, want := range map[os.FileMode]int{0o600: 0, 0o644: 1} {
		e, files := withSecrets(t, jaasWithSecrets, "")
		for _, file := range files {
			must(t, os.Chmod(file, mode))
		}
		e.Start()
		log := &e.Server(1).Log
		log.Await(t, "clients are served when")
		for _, file := range files {
			if got := log.Lines("open to other users", file); len(got) != want {
				t.Errorf("%s with mode %o: %d warnings, want %d", file, mode, len(got), want)
			}
		}
	}
}
