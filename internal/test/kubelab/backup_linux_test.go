// SPDX-License-Identifier: Apache-2.0

package kubelab

import (
	"cmp"
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
	"testing"

	"paddock/zk"
)

// scrapeAnnotated returns all that Prometheus would get through the annotations of the release's Services.
func (r *release) scrapeAnnotated() (string, error) {
	var services struct{ Items []service }
	must(r.t, api("GET", core(r.namespace, "services", ""), nil, &services))
	var text strings.Builder
	for _, s := range services.Items {
		note := func(key string) string { return s.Metadata.Annotations["prometheus.io/"+key] }
		if note("scrape") != "true" {
			continue
		}
		scheme := cmp.Or(note("scheme"), "http")
		pods := lab.find(r.namespace, func(p *pod) bool { return selects(s.Spec.Selector, p.Metadata.Labels) })
		for _, p := range pods {
			body, err := get(fmt.Sprintf("%s://%s:%s%s", scheme, p.address, note("port"), note("path")), "")
			if err != nil {
				return "", err
			}
			text.WriteString(body)
		}
	}
	return text.String(), nil
}

// With --reuse-values, the templates get the old chart's defaults, which lack every newer key.
func TestUpgradeRecentChart(t *testing.T) {
	useLab(t)
	for _, flag := range []string{"reuse-values", "reset-then-reuse-values"} {
		t.Run(flag, func(t *testing.T) { upgradeRecentChart(newRelease(t), "--"+flag) })
	}
}

func upgradeRecentChart(r *release, flag string) {
	t := r.t
	must(t, api("POST", core(r.namespace, "persistentvolumeclaims", ""), json.RawMessage(`{
		"metadata": {"name": "backups"},
		"spec": {"accessModes": ["ReadWriteMany"], "resources": {"requests": {"storage": "1Gi"}}}}`), nil))
	r.do("kubectl", "create", "secret", "generic", "zone", "--from-literal=TZ=Asia/Shanghai")
	r.sasl = zk.DigestMD5("app", "secret")
	defer r.startWriters()()
	r.do(upgrade(lastHelm+"/paddock", quick+",image.tag=last,metrics.enabled=true,"+
		"backup.enabled=true,backup.existingClaim=backups,backup.every=5s,backup.existingSecret=zone,"+
		"auth.client.enabled=true,auth.client.serverUsers=app,auth.client.serverPasswords=secret,"+
		"auth.client.clientUser=app")...)
	r.settles("the last release", 3, 0)
	r.awaitBackup()

	notes := r.do("helm", "upgrade", "shop", chart, flag, "--set=image.tag=", "--disable-openapi-validation")
	r.settles("the upgrade", 3, 0)
	r.logs(r.servers()[0], "+08:00 level=INFO")
	r.awaitBackup()
	check := regexp.MustCompile(`-c backup -- (.*)`).FindStringSubmatch(notes)
	must(t, unless(check != nil, "the notes do not say how to check the backups:\n%s", notes))
	series, err := r.servers()[0].containers[1].command(strings.Fields(check[1])...).CombinedOutput()
	must(t, unless(err == nil && strings.Count(string(series), "last_run=") == 1,
		"want one series: %v\n%s", err, series))
	await(t, "metrics of three backups", func() error {
		text, err := r.scrapeAnnotated()
		backups := strings.Count(text, "\npaddock_backup_last_success_age_seconds ")
		return unless(backups == 3, "got %d, %v", backups, err)
	})

	for _, line := range []string{
		"zkCli.sh create /config", "zkCli.sh delete /config", "undo /config --since 1h", "zkCli.sh get /config",
	} {
		_, err := r.servers()[0].exec(strings.Fields(line)...)
		must(t, err)
	}
}

// awaitBackup waits until the backup claim has the last write that was acknowledged before the call.
func (r *release) awaitBackup() {
	r.t.Helper()
	written := r.acknowledged.all()
	await(r.t, "a backup of the last write", func() error {
		_, err := r.servers()[0].exec("get", "--from", "/backup/"+r.name, "/"+written[len(written)-1])
		return err
	})
}

func TestTemplateOfBackupSidecar(t *testing.T) {
	useHelm(t)
	const common = "--set=backup.enabled=true,backup.target=s3://a/b,metrics.enabled=true,"
	for name, c := range map[string]struct{ values, pattern string }{
		"private CA": {
			"backup.extraVolumeMounts[0].name=ca,backup.extraVolumeMounts[0].mountPath=/ca",
			`(?s)- name: backup\n.*volumeMounts:.*- mountPath: /ca\n`},
		"HTTPS only for the servers": {
			"metrics.serviceMonitor.enabled=true,metrics.serviceMonitor.interval=9s," +
				"metrics.serviceMonitor.scheme=https,metrics.serviceMonitor.tlsConfig.serverName=zk",
			`scheme: "https"\s+tlsConfig: .*\s+- port: http-backup\s+interval: "9s"\s*(---|$)`},
		"HTTPS by annotation": {
			`metrics.service.annotations.prometheus\.io/scheme=https`,
			`"prometheus.io/port":"9142","prometheus.io/scheme":"http","prometheus.io/scrape":"true"`},
	} {
		t.Run(name, func(t *testing.T) {
			objects, err := template(common + c.values)
			must(t, err)
			must(t, unless(regexp.MustCompile(c.pattern).MatchString(objects), "no %s in:\n%s", c.pattern, objects))
		})
	}
}
