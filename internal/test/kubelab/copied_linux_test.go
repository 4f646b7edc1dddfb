// SPDX-License-Identifier: Apache-2.0

package kubelab

import (
	"os"
	"regexp"
	"strings"
	"testing"
)

const earlierValues = "--values=testdata/copied-earlier.yaml "

// useHelm is useLab for a test that only renders the chart, and so needs no cluster.
func useHelm(t *testing.T) {
	if programs == "" {
		t.Skip("run .ci/chart")
	}
	t.Parallel()
}

// template runs "helm template" with flags that spaces separate. The result lacks Helm's warnings.
func template(flags string) (string, error) {
	out, err := command(append([]string{"helm", "template", "shop", chart}, strings.Fields(flags)...)...)
	_, objects, _ := strings.Cut(out, "---\n")
	return objects, err
}

func sameObjects(t *testing.T, flags, usualFlags string) {
	t.Helper()
	got, err := template(flags)
	must(t, err)
	want, err := template(usualFlags)
	must(t, err)
	must(t, unless(got == want, "%s gives other objects than %s:\n%s", flags, usualFlags, got))
}

func TestTemplateTakesQuotedValues(t *testing.T) {
	useHelm(t)
	plain := regexp.MustCompile(`(?m): ([0-9]+|true)([,}]|$| #)`)
	for _, file := range []string{chart + "/values.yaml", "testdata/everything.yaml", "testdata/copied.yaml", "testdata/copied-earlier.yaml"} {
		values, err := os.ReadFile(file)
		must(t, err)
		quoted := t.TempDir() + "/quoted.yaml"
		must(t, os.WriteFile(quoted, plain.ReplaceAll(values, []byte(`: "$1"$2`)), 0o644))
		sameObjects(t, "--values="+quoted, "--values="+file)
	}
	for _, values := range []string{
		"replicaCount=0,observers.replicaCount=0,preStopSeconds=0",
		"replicaCount=5,observers.replicaCount=2,snapCount=5000000,containerSecurityContext.runAsUser=1000620000",
		"members.found=true,auth.client.enabled=true,auth.client.required=true,auth.client.serverUsers=app",
	} {
		sameObjects(t, "--set-string="+values, "--set="+values)
	}
}

func TestTemplateTakesOtherForms(t *testing.T) {
	useHelm(t)
	const metrics, tls = "--set=metrics.enabled=true,", "--set=service.type=NodePort,tls.client.enabled=true,tls.client.existingSecret=pem,"
	for name, c := range map[string]struct{ flags, usualFlags string }{
		"earlier defaults":     {earlierValues, ""},
		"present names win":    {earlierValues + metrics + "containerPorts.metrics=9200,pdb.maxUnavailable=2", metrics + "containerPorts.metrics=9200,pdb.maxUnavailable=2"},
		"port of metrics":      {metrics + "metrics.containerPort=9200", metrics + "containerPorts.metrics=9200"},
		"chart 5's port":       {metrics + "metrics.port=9200", metrics + "containerPorts.metrics=9200"},
		"node port":            {tls + "service.nodePorts.clientTls=30281", tls + "service.nodePorts.tls=30281"},
		"configuration":        {"--set=config=snapCount=5000", "--set=configuration=snapCount=5000"},
		"a parent chart's own": {"--set=url=zk,port=2181", ""},
		"strategy":             {"--set=updateStrategy=OnDelete", "--set=updateStrategy.type=OnDelete"},
		"partition":            {earlierValues + "--set=rollingUpdatePartition=2", "--set=updateStrategy.rollingUpdate.partition=2"},
		"least available":      {"--set=podDisruptionBudget.minAvailable=2", "--set=pdb.minAvailable=2"},
		"most unavailable":     {"--set=podDisruptionBudget.maxUnavailable=2", "--set=pdb.maxUnavailable=2"},
		"ids":                  {"--set=securityContext.runAsUser=7,securityContext.fsGroup=8", "--set=containerSecurityContext.runAsUser=7,podSecurityContext.fsGroup=8"},
		"ids that are off":     {"--set=securityContext.enabled=false,securityContext.runAsUser=7", ""},
		"login that is off":    {earlierValues + "--set=auth.serverUsers=app", ""},
		"empty of any kind":    {`--set-json={"tolerations":{},"nodeSelector":[],"affinity":[],"podAnnotations":[],"extraEnvVars":{},"snapCount":""}`, ""},
		"template for a list":  {`--set-json={"tolerations":"[{\"key\":\"{{.Release.Name}}\"}]"}`, `--set-json={"tolerations":"[{\"key\":\"shop\"}]"}`},
		"user of the platform": {"--set=volumePermissions.enabled=true,volumePermissions.containerSecurityContext.runAsUser=auto", ""},
		"servers' user of the platform": {"--set=volumePermissions.enabled=true,containerSecurityContext.runAsUser=auto",
			"--set=containerSecurityContext.runAsUser=null"},
		"login": {earlierValues + "--set=allowAnonymousLogin=false,auth.enabled=true,auth.serverUsers=app,auth.serverPasswords=secret",
			"--set=auth.client.enabled=true,auth.client.serverUsers=app,auth.client.serverPasswords=secret"},
	} {
		t.Run(name, func(t *testing.T) { sameObjects(t, c.flags, c.usualFlags) })
	}
}

func TestTemplateHasTexts(t *testing.T) {
	useHelm(t)
	for flags, text := range map[string]string{
		"--values=testdata/copied.yaml --set=image.tag=0.1.0-shell,customLivenessProbe.exec.command={/bin/bash}":        `image: "` + imageName + `:0.1.0-shell"`,
		"--set-json=image.tag=3.8 --set=image.repository=bitnami/zookeeper":                                             `image: "` + thisImage + `"`,
		"--set=image.repository=signoz/zookeeper,image.tag=3.7.1,metrics.service.enabled=true":                          `image: "` + thisImage + `"`,
		"--set=serviceAccount.create=false,serviceAccount.name=zk,serviceAccount.grantTo=zk":                            "{kind: ServiceAccount, name: zk,",
		"--set=containerSecurityContext.enabled=false":                                                                  `securityContext: {"runAsUser":1001}`,
		"--set=volumePermissions.enabled=true,containerSecurityContext.enabled=false,podSecurityContext.runAsUser=2000": `"2000:1001"`,
		"--set=podSecurityContext=null":            `"runAsUser":1001`,
		"--set-string=podLabels.enabled=true":      `"enabled":"true"`,
		"--set-string=nodeSelector.replicaCount=3": `replicaCount: "3"`,
	} {
		objects, err := template(flags)
		must(t, err)
		if !strings.Contains(objects, text) {
			t.Errorf("the objects for %s lack %s", flags, text)
		}
	}
}

func TestTemplateRefuses(t *testing.T) {
	useHelm(t)
	for flags, text := range map[string]string{
		"--set-string=replicaCount=10":                                             "replicaCount",
		"--set-string=tickTime=2s":                                                 "tickTime",
		"--set-string=tickTime=02000":                                              "tickTime", // Helm would read it as octal
		"--set-string=persistence.enabled=false":                                   "persistence/enabled",
		"--set=service.port=2182":                                                  "service/port",
		"--set=service.tls.client_enable=true":                                     "client_enable",
		"--set=updateStrategy=Recreate":                                            "updateStrategy",
		"--set=allowAnonymousLogin=false":                                          "auth",
		"--set=auth.enabled=true,auth.serverUsers=a":                               "serverPasswords",
		"--set=auth.serverUsers=a":                                                 "enabled",
		"--set=serviceAccount.create=false":                                        "serviceAccount.grantTo=default",
		"--set=serviceAccount.name=default":                                        "serviceAccount.grantTo=default",
		"--set=serviceAccount.create=false,serviceAccount.name=shared":             "serviceAccount.grantTo=shared",
		"--set=serviceAccount.grantTo=other":                                       "the servers run as shop-zookeeper",
		"--set=image.tag=" + shellTag + ",customLivenessProbe.exec.command={curl}": "livenessProbe.enabled=true",
		"--set=tolerations.key=a":                                                  "tolerations",
	} {
		_, err := template(flags)
		must(t, unless(err != nil, "%s is accepted", flags))
		_, message, _ := strings.Cut(err.Error(), "Error:")
		if !strings.Contains(message, text) {
			t.Errorf("%s: the refusal lacks %q: %s", flags, text, message)
		}
	}
}
