// SPDX-License-Identifier: Apache-2.0

//go:build linux

package manual

import (
	"context"
	"errors"
	"strings"
	"time"

	"paddock/internal/security/acl"
	"paddock/internal/test/servertest"
	"paddock/internal/test/testutil"
	"paddock/zk"
)

// complaints has a function for each heading of docs/operate/applications.md. It follows the page, and checks the effect.
var complaints = map[string]func(d *drill, heading string){
	"Choose an application's limits":               measureApplication,
	"Set or raise a limit":                         raiseLimits,
	"Throttle a client that overloads the cluster": holdApplication,
	"Rate limits and connection limits":            endRule,
	"Slow requests":                                logSlowRequests,
	"High memory usage":                            findHolder,
	"Too many znodes or ACLs":                      holdLeak,
	"Too many watches":                             endWatcher,
	"Too many sessions":                            blockApplication,
	"Raise the data limit":                         raiseDataLimit,
}

var billing = teams[1]

// startBilling starts the ensemble, and returns a client of the team billing at zk3. Its subtree has /billing/jobs.
func (d *drill) startBilling() *zk.Client {
	d.startHosts()
	d.write()
	admin := servertest.Connect(d.t, d.address(3), d.as("admin")...)
	defer admin.Close()
	c := servertest.Connect(d.t, d.address(3), d.as("shop")...)
	must(d.t, c.AddAuth(d.t.Context(), acl.Digest, []byte(billing)))
	_, err := admin.Create(d.t.Context(), "/billing", nil, closedBy(billing), 0)
	must(d.t, err)
	_, err = c.Create(d.t.Context(), "/billing/jobs", nil, closedBy(billing), 0)
	must(d.t, err)
	return c
}

// addJobs creates n znodes below a parent, a hundred at a time.
func (d *drill) addJobs(c *zk.Client, parent string, n int) error {
	var ops []zk.Op
	for range 100 {
		ops = append(ops, zk.CreateOp(parent+"/job-", nil, closedBy(billing), zk.Sequential))
	}
	for range n / len(ops) {
		if _, err := c.Multi(d.t.Context(), ops...); err != nil {
			return err
		}
	}
	return nil
}

func measureApplication(d *drill, heading string) {
	d.startBilling()
	d.afterStep = func(st step) {
		if strings.HasPrefix(st.text, "paddock top") {
			d.do("zk3$ paddock top --interval 100ms localhost:2181\n…\n…  1     0  measure…\n…")
		}
	}
	d.follow(heading)
}

func raiseLimits(d *drill, heading string) {
	c := d.startBilling()
	d.do("zk1,zk2,zk3$ paddock admin set 'limit.shop=x509:CN=shop connections=1'\n…\nzk1$ paddock cli setquota -N 1 /shop\n…")
	create := func() error {
		_, err := c.Create(d.t.Context(), "/shop/more", nil, zk.OpenACL, 0)
		return err
	}
	if err := create(); !errors.Is(err, zk.ErrQuotaExceeded) || d.admits(3, "shop") {
		d.t.Fatalf("the low limits do not apply: %v", err)
	}
	d.follow(heading)
	must(d.t, create())
	if !d.admits(3, "shop") {
		d.t.Error("a second connection is still refused")
	}
}

// admits reports whether a host accepts a session with a client's certificate.
func (d *drill) admits(host int, name string) bool {
	ctx, cancel := context.WithTimeout(d.t.Context(), testutil.Patience)
	defer cancel()
	c, err := zk.Connect(ctx, d.address(host), d.as(name, zk.WithConnectRounds(1))...)
	if err != nil {
		return false
	}
	c.Close()
	return true
}

func holdApplication(d *drill, heading string) {
	c := d.startBilling()
	d.follow(heading)
	began := time.Now()
	must(d.t, d.addJobs(c, "/billing/jobs", 1200))
	if took := time.Since(began); took < time.Second { // a second's worth passes at once
		d.t.Errorf("1,200 writes have taken only %v", took)
	}
}

func endRule(d *drill, heading string) {
	d.startBilling()
	d.follow("Throttle a client that overloads the cluster")
	d.follow(heading)
	d.do("zk3$ paddock admin settings limit.billing\n…is unknown or not set…\n$ echo $?\n1")
}

func logSlowRequests(d *drill, heading string) {
	d.startBilling()
	d.follow(heading)
	d.do("zk1$ paddock admin settings slowRequestMs\n…  slowRequestMs=100 …")
}

func findHolder(d *drill, heading string) {
	must(d.t, d.addJobs(d.startBilling(), "/billing/jobs", 1000))
	d.follow(heading)
	d.do("zk3$ paddock top --interval 100ms localhost:2181\n…\n…MEMORY\n…\n…  /billing…\n…")
}

func holdLeak(d *drill, heading string) {
	c := d.startBilling()
	must(d.t, d.addJobs(c, "/billing/jobs", 1200))
	d.logIn(billing, "paddock cli")
	d.follow(heading)
	must(d.t, d.addJobs(c, "/billing", 900))
	if err := d.addJobs(c, "/billing", 300); !errors.Is(err, zk.ErrQuotaExceeded) {
		d.t.Errorf("the leak goes on: %v", err)
	}
}

func endWatcher(d *drill, heading string) {
	c := d.startBilling()
	_, err := c.Create(d.t.Context(), "/billing/watcher", nil, closedBy(billing), zk.Ephemeral)
	must(d.t, err)
	d.values["0x100000a3f2c0001"] = c.SessionID().String()
	d.do("zk1$ paddock cli sync /\n…")
	d.follow(heading)
	d.do("zk1$ paddock cli stat /billing/watcher\nNode does not exist…\n$ echo $?\n1")
}

// All of the test's clients have the same address.
func blockApplication(d *drill, heading string) {
	d.startBilling()
	d.follow(heading)
	for _, host := range d.hosts {
		if d.admits(host, "shop") {
			d.t.Errorf("zk%d admits the application", host)
		}
	}
	d.do("zk1,zk2,zk3$ paddock cli -tls-keystore pki/backup.pem ls /zookeeper\n[config, quota]")
	d.do("zk1,zk2,zk3$ paddock admin reset limit.leak\n…")
}

func raiseDataLimit(d *drill, heading string) {
	c := d.startBilling()
	d.do("zk1,zk2,zk3$ paddock admin set memory.dataLimit=1M\n…")
	grow := func() error {
		_, err := c.Create(d.t.Context(), "/billing/jobs/job-", make([]byte, 400_000), closedBy(billing), zk.Sequential)
		return err
	}
	testutil.Await(d.t, "a refusal", func() bool { return errors.Is(grow(), zk.ErrQuotaExceeded) })
	d.follow(heading)
	must(d.t, grow())
}
