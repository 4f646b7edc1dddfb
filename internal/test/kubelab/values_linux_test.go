// SPDX-License-Identifier: Apache-2.0

package kubelab

import (
	"os"
	"strings"
	"testing"
)

func TestWrongValues(t *testing.T) {
	r := newRelease(t)
	for values, name := range map[string]string{
		"replicas=3":                                  "replicas",
		"replicaCount=0":                              "replicaCount",
		"persistence.size=8GB":                        "persistence/size",
		"tls.client.enable=true":                      "enable",
		"backup.every=daily":                          "backup/every",
		"backup.enabled=true":                         "backup.target",
		"tls.quorum.enabled=true":                     "tls.quorum.existingSecret",
		"tls.client.enabled=true":                     "tls.client.existingSecret",
		"tls.quorum.auth=always":                      "tls/quorum/auth",
		"auth.client.enabled=true":                    "auth.client.serverUsers",
		"auth.client.required=true":                   "auth.client.enabled",
		"service.disableBaseClientPort=true":          "tls.client.enabled",
		"metrics.serviceMonitor.enabled=true":         "metrics.enabled",
		"image.repository=bitnamilegacy/zookeeper":    "image.repository",
		"persistence.existingClaim=shared":            "persistence.existingClaim",
		"podManagementPolicy=OrderedReady":            "podManagementPolicy",
		"pdb.minAvailable=2,pdb.maxUnavailable=1":     "pdb.minAvailable",
		"configuration=server.4=a:1:2":                "configuration: the chart decides on server.4",
		"fullnameOverride=" + strings.Repeat("a", 53): "fullnameOverride",
		"networkPolicy.allowExternalEgress=false,backup.enabled=true,backup.target=s3://a/b": "networkPolicy.extraEgress",
		"auth.quorum.enabled=true,auth.quorum.serverUsers=a,auth.quorum.learnerUser=b":       "auth.quorum.learnerUser",
		"auth.client.enabled=true,auth.client.serverUsers=a,auth.client.serverPasswords=b c": "auth.client.serverPasswords",
	} {
		r.refuses(name, "helm", "install", "shop", chart, "--set="+values)
	}
	r.do("helm", "lint", "--strict", chart, "--values=testdata/everything.yaml")
}

// TestObjects covers what the lab does not act on. The API server checks each object.
func TestObjects(t *testing.T) {
	r := newRelease(t)
	for values, texts := range map[string][]string{
		"": {"replicas: 3", "whenUnsatisfiable: DoNotSchedule", "maxUnavailable: 1", "sleep: {seconds: 5}", "kind: NetworkPolicy",
			`"readOnlyRootFilesystem":true`, `"runAsUser":1001`, "admin.operators=", `"memory":"1024Mi"`, `"path":"/livez"`},
		"podAntiAffinityPreset=hard,pdb.minAvailable=60%,networkPolicy.allowExternal=false,nameOverride=zk,service.type=NodePort": {
			"requiredDuringScheduling", "minAvailable: 60%", `shop-zk-client: "true"`, "type: NodePort"},
		"replicaCount=1,persistence.existingClaim=mine,fullnameOverride=zk,global.imageRegistry=registry.example,image.pullSecrets={key}": {
			"claimName: mine", "zk-0.zk-headless.objects.svc.cluster.local", "registry.example/paddock:0.1.0", "- name: key"},
		"networkPolicy.allowExternalEgress=false,networkPolicy.extraEgress[0].ports[0].port=88": {"{port: 53, protocol: UDP}", "{port: 6443}", "port: 88"},
		"members.record=false":                          {"Egress]\n  egress:\n    - {}"},
		"admin.existingSecret=mine,members.found=false": {"name: mine, key: operator-password", `found: "false"`, "pre-upgrade,post-upgrade"},
		"backup.enabled=true,backup.target=s3://bucket/zk,backup.existingSecret=keys,console.enabled=true,console.readOnly=false," +
			"persistence.enabled=false,commonLabels.team=a,commonAnnotations.b=c,serviceAccount.create=false,tolerations[0].operator=Exists": {
			`"s3://bucket/zk"`, "secretRef: {name: keys}", "--admin=http://shop-zookeeper-0.", "{name: data, emptyDir: {}}", `"team":"a"`,
			"serviceAccountName: default"},
	} {
		file := t.TempDir() + "/objects.yaml"
		objects := r.do("helm", "template", "shop", chart, "--set="+values)
		must(t, os.WriteFile(file, []byte(objects), 0o644))
		r.do("kubectl", "apply", "--dry-run=server", "-f", file)
		for _, text := range texts {
			if !strings.Contains(objects, text) {
				t.Errorf("the objects for %q lack %s", values, text)
			}
		}
	}
}
