// SPDX-License-Identifier: Apache-2.0

package kubelab

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"paddock/internal/config"
)

const leftOut = ": the running servers have this, and the values leave it out"

// withoutPods is like upgrade for checks that need no running server. With more replicas, the check of
// the steps between servers would come first.
func withoutPods(chart, values string, flags ...string) []string {
	return upgrade(chart, "replicaCount=1,image.repository=absent,"+values, append(flags, noWait)...)
}

func TestDroppedProtections(t *testing.T) {
	r := newRelease(t)
	lines, offLines := map[string]string{}, ""
	for key, value := range config.Protections() {
		key = strings.Replace(key, ".N", ".1", 1)
		lines[key] = key + "=" + value + "\n"
		offLines += key + "=" + map[string]string{"true": "false", "false": "true"}[value] + "\n"
	}
	except := func(dropped ...string) string {
		kept := maps.Clone(lines)
		for _, key := range dropped {
			delete(kept, key)
		}
		return "configuration=" + strings.Join(slices.Collect(maps.Values(kept)), "")
	}
	r.do(withoutPods(chart, except())...)
	logins := []string{"enforce.auth.enabled", "sessionRequireClientSASLAuth"} // either replaces the other
	r.refuses("auth.client.required"+leftOut, withoutPods(chart, except(logins...))...)
	for key := range lines {
		if !slices.Contains(logins, key) {
			r.refuses(key+leftOut, withoutPods(chart, except(key))...)
		}
	}
	r.do(withoutPods(chart, "auth.client.required=false,configuration="+offLines)...)
	r.do(withoutPods(chart, "configuration=")...)
}

func TestUpgradesOfTheSecuredExample(t *testing.T) {
	r := newRelease(t)
	const (
		superuser = "configuration=X509AuthenticationProvider.superUser=CN=admin\n"
		both      = "X509AuthenticationProvider.superUser, acl.subtrees" + leftOut
	)
	hasSetting := func(want string) {
		t.Helper()
		variables := r.do("kubectl", "get", "statefulset", r.name, "--output=jsonpath={..env[*].value}")
		must(t, unless(strings.Contains(variables, want), "%s is not in %s", want, variables))
	}
	isolating := programs + "/isolating-deploy/helm"
	r.do(withoutPods(isolating+"/paddock", quick, "--values="+isolating+"/secure.yaml")...)
	r.refuses(both, withoutPods(chart, "configuration=maxSessionTimeout=60000")...)

	r.do(withoutPods(chart, "image.tag=other")...)
	hasSetting("acl.subtrees=/*")
	r.refuses(both, withoutPods(chart, "configuration=maxSessionTimeout=60000")...)
	r.refuses(`add to configuration: "acl.subtrees="`, withoutPods(chart, superuser)...)
	r.do(withoutPods(chart, superuser+"acl.subtrees=/app:v1\nmaxSessionTimeout=60000")...)
	hasSetting("acl.subtrees=/app:v1")

	const flags = "jvmFlags=-Dzookeeper.acl.subtrees='/*' -Dzookeeper.admin.operatorsOnly=true"
	r.do(withoutPods(chart, flags+",admin.operatorsOnly=null,"+superuser)...)
	r.refuses("acl.subtrees, admin.operatorsOnly"+leftOut, withoutPods(chart, "jvmFlags=-Xmx1g")...)
	r.do(withoutPods(chart, "jvmFlags=,admin.operatorsOnly=true,"+superuser+"acl.subtrees=")...)
	r.do(withoutPods(chart, superuser)...)
}
