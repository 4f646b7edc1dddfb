// SPDX-License-Identifier: Apache-2.0

//go:build linux

package manual

import (
	"fmt"
	"net"
	"net/http/httptest"
	"os"
	"slices"
	"strings"
	"testing"

	"paddock/internal/test/storetest"
)

// playInImage plays the remedies for containers on deploy/compose/compose.yaml. The tests in release call it in the
// network of a private engine that has the image, so the containers have their usual ports.
func playInImage(t *testing.T) {
	for page, cases := range disasters {
		for heading, play := range cases {
			if strings.Contains(casesOfPage(t, page)[heading], "docker compose") {
				t.Run(heading, func(t *testing.T) { newImageDrill(t, page).run(heading, play) })
			}
		}
	}
	t.Run("Restore to a point in time", func(t *testing.T) { goBackInImage(newImageDrill(t, recoverPage)) })
	t.Run("Roll back a subtree with SASL", func(t *testing.T) { rollBackWithSASL(newImageDrill(t, recoverPage)) })
	t.Run("Fail over to another data center", func(t *testing.T) { loseSiteInImage(newImageDrill(t, sitePage)) })
	// These limit a client by its certificate, and compose.yaml has no TLS. The stage remedies plays them on hosts.
	needTLS := []string{"Choose an application's limits", "Set or raise a limit", "Too many sessions"}
	for heading, play := range complaints {
		if !slices.Contains(needTLS, heading) {
			t.Run(heading, func(t *testing.T) { newImageDrill(t, applicationsPage).run(heading, play) })
		}
	}
}

// newImageDrill is like newDrill. Its store listens at the address by which containers reach their host.
func newImageDrill(t *testing.T, page string) *drill {
	d := &drill{t: t, shell: newShell(t, t.TempDir()), page: page, inImage: true,
		hosts: []int{1, 2, 3}, values: map[string]string{}}
	d.shell.printedPorts = true
	listener, err := net.Listen("tcp", os.Getenv("PADDOCK_GATEWAY")+":0")
	must(t, err)
	store := httptest.NewUnstartedServer(new(storetest.Memory))
	store.Listener.Close()
	store.Listener = listener
	store.Start()
	t.Cleanup(store.Close)
	must(t, d.shell.take(step{file: "store", text: strings.Join(storetest.Environ(store.URL), "\n")}, false))
	d.shell.run("clone=" + d.shell.clone + "\n" + read(t, "internal/test/manual/testdata/image.sh"))
	t.Cleanup(func() {
		if t.Failed() {
			d.shell.run("docker compose logs --tail 30")
			t.Log(d.shell.output())
		}
		d.shell.run("docker compose down --volumes --timeout 0")
	})
	return d
}

func goBackInImage(d *drill) {
	d.startHosts()
	d.write()
	d.nowIs("MOMENT")
	d.write().lost = true
	for _, host := range d.hosts {
		d.shell.run(fmt.Sprintf("docker compose exec zoo%d paddock status", host))
		if strings.Contains(d.shell.output(), "leader") {
			// Docker does not keep standard output and standard error in order.
			d.do(fmt.Sprintf("zk%d$ paddock restore --from /conf/zoo.cfg --at MOMENT --admin localhost:8080 >result && cat result\n…keeps the replaced data…\nrestored=…", host))
			break
		}
	}
	d.write()
}

func rollBackWithSASL(d *drill) {
	const logins = "ZOO_SERVER_USERS=shop\nZOO_SERVER_PASSWORDS=secret\nZOO_CLIENT_USER=shop\nZOO_CLIENT_PASSWORD=secret"
	must(d.t, d.shell.take(step{file: "variables", text: "ZOO_ENABLE_AUTH=yes\n" + logins}, false))
	d.startHosts()
	const exec = "$ docker compose exec zoo1 "
	d.do(exec + "zkCli.sh create /config right sasl:shop:cdrwa\n…")
	d.nowIs("BEFORE")
	d.do(exec + "zkCli.sh set /config wrong\n…")
	d.do(exec + "paddock restore --path /config --at BEFORE --from /conf/zoo.cfg --server localhost:2181 " +
		"--jaas /conf/.paddock.jaas\n…")
	d.do(exec + "zkCli.sh get /config\n…\nright\n…")
}

func loseSiteInImage(d *drill) {
	d.startHosts()
	d.write()
	d.hosts = []int{1}
	d.do(`$ lose 2 3
$ shrink_to_zoo1
zk1$ paddock container recover --gone 2,3
recovered…`)
	d.write()
}
