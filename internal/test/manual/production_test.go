// SPDX-License-Identifier: Apache-2.0

//go:build linux

package manual

import (
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/http"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"paddock/internal/test/testutil"
	"paddock/zk"
	"paddock/zk/certs"
)

const (
	issueStep = "1. Issue certificates"
	copyStep  = "2. Copy the certificates"

	certificatesPage = "docs/security/certificates.md"
)

var printedIP = regexp.MustCompile(`192\.0\.2\.\d\b`)

// newSecuredDrill is like newDrill, but its hosts have the certificates and variables of docs/operate/production.md.
func newSecuredDrill(t *testing.T, bin string) *drill {
	d := newDrill(t, bin)
	d.secure()
	return d
}

func (d *drill) secure() {
	d.issue()
	d.followProduction(copyStep)
	for host := 1; host <= 5; host++ {
		d.save(host, "bashrc", d.printedFile("bashrc")+"\nexport ZOOCFGDIR=/etc/zookeeper") // onHost moves that directory
	}
	d.loadKeys()
}

func (d *drill) issue() {
	d.followProduction(issueStep)
	d.do("$ paddock cert server --dir pki zk{4,5}.example.com,127.0.0.1\n…")
}

func (d *drill) secured() bool { return d.keys != nil }

func (d *drill) loadKeys() {
	d.keys = map[string]*certs.Stores{}
	for _, name := range []string{"admin", "shop"} {
		stores, err := certs.Load(certs.Options{KeyStore: d.issued(name), TrustStore: d.issued("server-ca")})
		must(d.t, err)
		stores.Close() // no reloads
		d.keys[name] = stores
	}
}

func (d *drill) issued(name string) string { return filepath.Join(d.shell.dir, "pki", name+".pem") }

// as adds a client's certificate to the options, unless the cluster is open.
func (d *drill) as(name string, options ...zk.Option) []zk.Option {
	if !d.secured() {
		return options
	}
	return append(options, zk.WithTLSFunc(d.keys[name].Config))
}

// followProduction runs the commands below a heading. Those without a host run on the workstation.
func (d *drill) followProduction(heading string) {
	d.t.Helper()
	d.followOnCluster(productionPage, casesOfPage(d.t, productionPage)[heading])
}

// followBlock runs one code block below a heading of another page. TestExamples skips it, because it needs the hosts.
func (d *drill) followBlock(page, heading string, index int) {
	d.t.Helper()
	blocks := regexp.MustCompile("(?s)```\\w+\n.*?```").FindAllString(casesOfPage(d.t, page)[heading], -1)
	if index >= len(blocks) {
		d.t.Fatalf("%s has only %d blocks below %q", page, len(blocks), heading)
	}
	d.followOnCluster(page, blocks[index])
}

func (d *drill) followOnCluster(page, printed string) {
	d.t.Helper()
	// All connections between the hosts come from 127.0.0.1. Its name, localhost, is in no certificate.
	text := printedIP.ReplaceAllString(printed, "127.0.0.1")
	steps, err := parse(strings.ReplaceAll(text, "zk{1,2,3}", "zk{1..5}")) // some drills add observers
	if err != nil || len(steps) == 0 {
		d.t.Fatalf("%s has no commands in %q: %v", page, printed, err)
	}
	for _, st := range steps {
		if st.hosts != "" {
			if len(d.hosts) > 3 && strings.Contains(st.text, "--ensemble") {
				st.output += "…\n"
			}
			d.takeOnHosts(page, st, false)
			continue
		}
		d.shell.profile = ":" // the page sets the workstation's variables
		st.text = strings.ReplaceAll(st.text, movedIP, movedHost)
		must(d.t, d.shell.take(st, false))
	}
}

func (d *drill) closeACLs() {
	if d.secured() {
		d.followProduction("6. Set ACLs")
	}
}

// TestProduction follows the numbered steps, and checks what an application cannot do. TestRemedies plays the rest.
func TestProduction(t *testing.T) {
	d := newSecuredDrill(t, buildProgram(t))
	d.configure("", d.hosts...)
	d.do("$ rm zk?/data/myid")
	d.followProduction("4. Start the servers")
	d.closeACLs()
	d.followProduction("7. Verify")
	service := strings.Replace(d.backupService(), "--metrics :", "--metrics localhost:", 1)
	d.do("zk1$ " + service + " > backup.log 2>&1 &")
	for _, command := range []string{"get /shop/total", "create /x", "create /zookeeper/x", "create /zookeeper/quota/x"} {
		d.do("$ ! paddock cli -tls-keystore pki/backup.pem " + command + "\nInsufficient permission…")
	}
	d.do("$ ! paddock status --tls=false\n…\n$ ! env -u PADDOCK_TLS_KEYSTORE paddock status\n…")

	targets := regexp.MustCompile(`zk\d[\w.]+:\d+`).FindAllString(casesOfPage(t, productionPage)["Monitoring"], -1)
	if len(targets) != len(d.hosts)+1 {
		t.Fatalf("Prometheus scrapes %q", targets)
	}
	for _, target := range targets[:len(d.hosts)] {
		d.awaitMetric(target, `paddock_quorum_certificate_seconds_left`)
	}
	d.awaitMetric(targets[len(d.hosts)], `paddock_backup_last_success_timestamp_seconds [1-9]`)
}

// awaitMetric waits until a line of a target's metrics begins with the pattern.
func (d *drill) awaitMetric(target, pattern string) {
	line := regexp.MustCompile("(?m)^" + pattern)
	testutil.Await(d.t, pattern+" at "+target, func() bool {
		res, err := http.Get("http://" + d.shell.withFreePorts(target) + "/metrics")
		if err != nil {
			return false
		}
		defer res.Body.Close()
		metrics, err := io.ReadAll(res.Body)
		return err == nil && line.Match(metrics)
	})
}

// awaitCertificates waits until the client port and the election port of each host present its current certificate.
func (d *drill) awaitCertificates() {
	for _, host := range d.hosts {
		ip := fmt.Sprint("127.0.0.", host)
		want, err := tls.LoadX509KeyPair(d.issued(ip), d.issued(ip))
		must(d.t, err)
		for _, port := range []string{"2181", "3888"} {
			address := d.shell.withFreePorts(ip + ":" + port)
			testutil.Await(d.t, "the new certificate at "+address, func() bool {
				conn, err := tls.DialWithDialer(&net.Dialer{Timeout: testutil.Patience}, "tcp", address, d.keys["shop"].Config(ip))
				if err != nil {
					return false
				}
				defer conn.Close()
				return conn.ConnectionState().PeerCertificates[0].Equal(want.Leaf)
			})
		}
	}
}

func renewCertificates(d *drill) {
	w := d.startWriter()
	d.do("$ cp -r pki old")
	d.followProduction("Renew the certificates")
	d.followProduction(copyStep)
	d.do("zk1,zk2,zk3$ ! cmp -s old/localhost.pem /etc/zookeeper/tls/server.pem")
	d.awaitCertificates()
	d.awaitWrites(w)
	d.do("$ paddock cli -tls-keystore old/shop.pem ls /shop\n[]")
	d.backUp()
}

// replaceCAs follows docs/security/certificates.md#replace-a-leaked-key.
func replaceCAs(d *drill) {
	const heading = "Replace a leaked key"
	d.do("$ mv pki old")
	d.issue()
	d.followBlock(certificatesPage, heading, 0)
	d.do("zk1,zk2,zk3$ paddock status --wait 1m --tls-truststore both/server-ca.pem --tls-keystore pki/shop.pem\n…")
	d.followBlock(certificatesPage, heading, 1)
	d.loadKeys()
	d.awaitCertificates()
	d.do("$ paddock status --tls-keystore old/admin.pem\n…")
	d.followProduction(copyStep)
	d.do(`zk1,zk3,zk2$ systemctl restart paddock && paddock status --ensemble --wait 1m
…
zk1,zk2,zk3$ ! paddock status --tls-keystore old/admin.pem
…`)
}

func convertToPKCS12(d *drill) {
	d.do(`$ (umask 077; echo PASSWORD > password); openssl() { command openssl "$@" -passout file:password; }`)
	d.followBlock(certificatesPage, "Convert a key store to PKCS#12", 0)
	d.do("$ paddock cli -tls-keystore shop.p12 -tls-keystore-password-file password ls /shop\n[]")
}

func openPlaintextPort(d *drill) {
	d.do("zk1,zk2,zk3$ echo clientPortAddress=localhost >> /etc/zookeeper/zoo.cfg")
	d.followProduction("Allow clients without TLS")
	d.do(`zk1$ paddock cli -server localhost:2182 -tls=false ls /zookeeper
[config, quota]
zk1$ ! paddock cli -server localhost:2182 -tls=false ls /shop
Insufficient permission…`)
	d.backUp()
	d.followProduction("7. Verify")
}
