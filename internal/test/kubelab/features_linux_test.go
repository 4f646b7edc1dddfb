// SPDX-License-Identifier: Apache-2.0

package kubelab

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"strings"
	"testing"

	"paddock/internal/test/certtest"
	"paddock/zk"
)

const serviceMonitors = `{"metadata": {"name": "servicemonitors.monitoring.coreos.com"}, "spec": {"group": "monitoring.coreos.com",
	"scope": "Namespaced", "names": {"plural": "servicemonitors", "kind": "ServiceMonitor"}, "versions": [{"name": "v1", "served": true,
	"storage": true, "schema": {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": true}}}]}}`

// console returns the answer of the release's console, which must demand its token.
func (r *release) console(path string) (answer string) {
	r.t.Helper()
	data, err := secret(r.namespace, r.name+"-console")
	must(r.t, err)
	await(r.t, "the console", func() (err error) {
		pods := lab.find(r.namespace, func(p *pod) bool { return p.port("http") != "" })
		if pods == nil {
			return errors.New("it has no pod")
		}
		url := "http://" + pods[0].port("http") + path
		if _, err := get(url, ""); !errors.Is(err, status(401)) {
			return fmt.Errorf("without the token: %v", err)
		}
		answer, err = get(url, "Bearer "+string(data["token"]))
		return err
	})
	return answer
}

// scrape returns all that Prometheus would get through the release's ServiceMonitor.
func (r *release) scrape() (text string, err error) {
	var monitor struct {
		Spec struct {
			Selector  struct{ MatchLabels map[string]string }
			Endpoints []struct{ Port string }
		}
	}
	var services struct{ Items []service }
	err = errors.Join(api("GET", "/apis/monitoring.coreos.com/v1/namespaces/"+r.namespace+"/servicemonitors/"+r.name, nil, &monitor),
		api("GET", core(r.namespace, "services", ""), nil, &services))
	for _, s := range services.Items {
		for _, port := range s.Spec.Ports {
			for _, e := range monitor.Spec.Endpoints {
				if e.Port != port.Name || !selects(monitor.Spec.Selector.MatchLabels, s.Metadata.Labels) {
					continue
				}
				for _, p := range lab.find(r.namespace, func(p *pod) bool {
					return selects(s.Spec.Selector, p.Metadata.Labels) && p.port(fmt.Sprint(port.TargetPort)) != ""
				}) {
					body, failed := get("http://"+p.port(fmt.Sprint(port.TargetPort))+"/metrics", "")
					text, err = text+body, errors.Join(err, failed)
				}
			}
		}
	}
	return text, err
}

// refusesClient expects that a client cannot read with these credentials.
func (r *release) refusesClient(what string, config *tls.Config, sasl zk.Mechanism) {
	r.t.Helper()
	other, ctx := &release{tls: config}, context.Background()
	if other.session(ctx, r.servers()[0], sasl, func(c *zk.Client) error { _, err := c.Children(ctx, "/"); return err }) == nil {
		r.t.Errorf("the server admits a client %s", what)
	}
}

func TestEverythingOn(t *testing.T) {
	r := newRelease(t)
	must(t, api("POST", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", json.RawMessage(serviceMonitors), nil))
	must(t, api("POST", core(r.namespace, "persistentvolumeclaims", ""), json.RawMessage(`{"metadata": {"name": "backups"},
		"spec": {"accessModes": ["ReadWriteMany"], "resources": {"requests": {"storage": "1Gi"}}}}`), nil))
	ca := certtest.NewCA(t)
	own := ca.Issue("server", certtest.Hosts("*."+r.name+"-headless."+r.namespace+".svc.cluster.local",
		"*."+r.name+"-observer-headless."+r.namespace+".svc.cluster.local"))
	key, chain := own.Pair()
	r.do("kubectl", "create", "secret", "generic", "pem", "--from-file=tls.key="+key, "--from-file=tls.crt="+chain,
		"--from-file=ca.crt="+ca.TrustStore(certtest.PEM))
	r.do("kubectl", "create", "secret", "generic", "java", "--from-file=zookeeper.keystore.jks="+own.KeyStore(certtest.JKS),
		"--from-file=zookeeper.truststore.jks="+ca.TrustStore(certtest.JKS))
	r.tls, r.sasl = ca.Client(ca.Issue("client")), zk.DigestMD5("app", "p=1")
	stop := r.startWriters()
	defer stop()
	r.do(upgrade(chart, quick+",syncLimit=2,tls.quorum.keystorePassword="+certtest.Password+",tls.quorum.truststorePassword="+certtest.Password,
		"--values=testdata/everything.yaml")...)
	r.settles("install", 3, 1)

	r.refusesClient("without SASL", r.tls, nil)
	r.refusesClient("with another's password", r.tls, zk.DigestMD5("app", "p2"))
	r.refusesClient("without a certificate", ca.Client(nil), r.sasl)
	if conn, err := net.Dial("tcp", r.servers()[0].address.String()+":2181"); err == nil {
		conn.Close()
		t.Error("the plain port is open")
	}
	settings, err := r.servers()[0].exec("admin", "settings")
	must(t, err)
	for _, want := range []string{"sslQuorum=true", "quorum.auth.serverRequireSasl=true", "snapCount=5000", "dataLogDir=/log", "superUser=CN=a b"} {
		must(t, unless(strings.Contains(settings, want), "the settings lack %s:\n%s", want, settings))
	}
	if log := tail(r.servers()[0].logFile(), 1000); strings.Contains(log, "open to other users") ||
		strings.Contains(log, "cannot record that") {
		t.Errorf("the server warns of what the chart has set up:\n%s", log)
	}
	if first := r.acknowledged.all()[0]; !strings.Contains(r.console("/znodes/v1/"+first), first) {
		t.Errorf("the console does not show /%s", first)
	}
	await(t, "metrics of four servers and three backups", func() error {
		text, err := r.scrape()
		if err != nil {
			return err
		}
		servers, backups := strings.Count(text, "\nznode_count "), strings.Count(text, "\npaddock_backup_last_success_age_seconds ")
		return unless(servers == 4 && backups == 3, "%d and %d", servers, backups)
	})

	r.refuses("auth.client.enabled, networkPolicy.allowExternal, tls.client.enabled: the running servers have this", "helm", "upgrade", "shop", chart, "--set=replicaCount=5")
	r.refuses("tls.quorum.enabled: a restarted server could not talk", upgrade(chart, "tls.quorum.enabled=false")...)
	r.do(upgrade(chart, "observers.replicaCount=0")...)
	r.settles("without the observer", 3, 0)

	stop()
	r.awaitBackup()
	r.loseVolumes(0, 1, 2)
	r.logs(r.servers()[0], "this is not the first installation")
	_, err = r.servers()[0].exec("container", "recover", "--from", "/backup/"+r.name)
	must(t, err)
	defer r.startWriters()()
	r.settles("a restore", 3, 0)
}

// What the chart has made up must outlive an upgrade.
func TestMadeUpSecrets(t *testing.T) {
	r := newRelease(t)
	r.do(upgrade(chart, quick+",replicaCount=1,console.enabled=true,tls.client.enabled=true,tls.client.autoGenerated=true,"+
		"auth.client.enabled=true,auth.client.serverUsers=app,auth.client.clientUser=app")...)
	certs, err1 := secret(r.namespace, r.name+"-client-crt")
	auth, err2 := secret(r.namespace, r.name+"-client-auth")
	must(t, errors.Join(err1, err2))
	r.tls, r.sasl = &tls.Config{RootCAs: x509.NewCertPool()}, zk.DigestMD5("app", string(auth["client-password"]))
	r.tls.RootCAs.AppendCertsFromPEM(certs["ca.crt"])
	defer r.startWriters()()
	r.refuses("auth.client.serverUsers: add users at the end", upgrade(chart, `auth.client.serverUsers=other\,app`)...)
	r.do(upgrade(chart, `auth.client.serverUsers=app\,other`)...)
	r.settles("another user", 1, 0)
	r.console("/znodes/v1/zookeeper")
}

func TestSecretWithoutClientPassword(t *testing.T) {
	r := newRelease(t)
	isLoggedIn := func() bool {
		r.rollsOut("the server", 1, 0)
		ids, err := r.servers()[0].exec("zkCli.sh", "whoami")
		must(t, err)
		return strings.Contains(ids, "sasl")
	}
	r.do("kubectl", "create", "secret", "generic", "users", "--from-literal=server-password=secret")
	r.do(upgrade(chart, quick+",replicaCount=1,auth.client.enabled=true,auth.client.required=false,"+
		"auth.client.serverUsers=app,auth.client.clientUser=app,auth.client.existingSecret=users")...)
	must(t, unless(!isLoggedIn(), "zkCli.sh logs in without a password"))
	r.do(upgrade(chart, "extraEnvVars[0].name=ZOO_CLIENT_USER,extraEnvVars[0].value=app,"+
		"extraEnvVars[1].name=ZOO_CLIENT_PASSWORD,extraEnvVars[1].value=secret")...)
	must(t, unless(isLoggedIn(), "zkCli.sh ignores the login in extraEnvVars"))
}

// The steps are those of docs/operate/kubernetes.md#tls-and-sasl-between-the-servers.
func TestSecureRunningServers(t *testing.T) {
	r := newRelease(t)
	defer r.startWriters()()
	r.do(upgrade(chart, quick)...)
	const on = "tls.quorum.enabled=true,tls.quorum.autoGenerated=true,auth.quorum.enabled=true,auth.quorum.serverUsers=a,auth.quorum.learnerUser=a"
	r.refuses("auth.quorum.enabled: a restarted server could not talk", upgrade(chart, on)...)
	for i, lines := range []string{
		"sslQuorum=false\nportUnification=true\nquorum.auth.learnerRequireSasl=false\nquorum.auth.serverRequireSasl=false",
		"portUnification=true\nquorum.auth.serverRequireSasl=false",
		"",
	} {
		r.do(upgrade(chart, on+",configuration="+lines)...)
		r.settles(fmt.Sprint("step ", i+1), 3, 0)
	}
}
