// SPDX-License-Identifier: Apache-2.0

package console_test

import (
	"net/http"
	"os"
	"testing"
	"time"

	"paddock/internal/test/certtest"
	"paddock/internal/test/consoletest"
	"paddock/internal/test/testnet"
	"paddock/internal/web/console"
	"paddock/internal/web/console/api"
	"paddock/zktest"
	"paddock/zktest/secure"
)

func TestConsoleFollowsANewCA(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		replace := func(file, with string) {
			if err := os.Rename(with, file); err != nil {
				t.Fatal(err)
			}
		}
		old, next := certtest.NewCA(t), certtest.NewCA(t)
		settings := old.Keys("ssl.", old.Issue("server", certtest.Hosts("127.0.0.1")))
		settings["client.portUnification"] = "true"
		server := zktest.Start(t, secure.Enable(), zktest.WithSettings(settings))
		keys, trust := old.Issue("console").KeyStore(certtest.PEM), old.TrustStore(certtest.PEM)
		e := consoletest.Ensemble(t, "default", server.Addr(), "-tls-keystore", keys, "-tls-truststore", trust)
		c := consoletest.Start(t, console.Options{Ensembles: []*api.Ensemble{e}})
		c.Get("/znodes/v1/").Want(http.StatusOK)

		server.Stop()
		for key, file := range next.Keys("ssl.", next.Issue("server", certtest.Hosts("127.0.0.1"))) {
			replace(settings[key], file)
		}
		server.Restart()
		c.Get("/api/v1/znode?path=/").Want(http.StatusServiceUnavailable, "TLS handshake", "certificate")

		replace(keys, next.Issue("console").KeyStore(certtest.PEM))
		replace(trust, next.TrustStore(certtest.PEM))
		time.Sleep(3 * time.Second)
		c.Get("/api/v1/znode?path=/").Want(http.StatusOK)
	})
}
