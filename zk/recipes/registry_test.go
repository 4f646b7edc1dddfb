// SPDX-License-Identifier: Apache-2.0

package recipes

import (
	"fmt"
	"reflect"
	"testing"
	"time"

	"paddock/zk"
)

// These are recorded from Curator 5.9.
const (
	curatorInstance = `{"name":"svc","id":"inst-1","address":"10.0.0.1","port":8080,"sslPort":8443,` +
		`"payload":{"@class":"R$Pay","a":"x","b":3},"registrationTimeUTC":1795232723001,"serviceType":"DYNAMIC",` +
		`"uriSpec":{"parts":[{"value":"scheme","variable":true},{"value":"://","variable":false},` +
		`{"value":"address","variable":true},{"value":":","variable":false},{"value":"port","variable":true}]}}`
	curatorPermanent = `{"name":"svc","id":"inst-2","address":"10.0.0.2","port":8081,"sslPort":null,"payload":null,` +
		`"registrationTimeUTC":1795232725596,"serviceType":"PERMANENT","uriSpec":null,"enabled":false}`
)

func TestRegistryLayout(t *testing.T) {
	calm(t, func(w *world) {
		want := []Instance{{
			Name: "svc", ID: "inst-1", Address: "10.0.0.1", Port: 8080, SSLPort: 8443, Registered: time.UnixMilli(1795232723001),
			Payload: []byte(`{"@class":"R$Pay","a":"x","b":3}`), URISpec: "{scheme}://{address}:{port}",
		}, {
			Name: "svc", ID: "inst-2", Address: "10.0.0.2", Port: 8081, Registered: time.UnixMilli(1795232725596), Disabled: true,
		}}
		conn := w.connector()
		r := NewRegistry(conn, "/r")
		_, err := r.Register(w.ctx, want[0])
		w.must(err)
		w.must(r.RegisterPermanent(w.ctx, Instance{Name: "svc", ID: "inst-2"}))
		w.must(r.RegisterPermanent(w.ctx, want[1]))
		w.failsWith(r.RegisterPermanent(w.ctx, want[0]), zk.ErrNodeExists)
		w.failsWith(r.RegisterPermanent(w.ctx, Instance{Name: "svc"}), zk.ErrBadArguments)
		w.shows(w.dump("/r/svc"), "[inst-1="+curatorInstance+" inst-2="+curatorPermanent+"]")
		w.shows(results(r.Services(w.ctx)), "[[svc] <nil>]")

		w.store("/r/svc/rubbish", "{")
		if got, err := r.Instances(w.ctx, "svc"); err != nil || !reflect.DeepEqual(got, want) {
			w.t.Errorf("got %+v, %v, want %+v", got, err, want)
		}
		w.must(conn.Close())
		w.shows(w.dump("/r/svc"), "[inst-2="+curatorPermanent+" rubbish={]")
	})
}

// picks counts n picks by id. An error counts under "".
func picks(p *Provider, n int) map[string]int {
	counts := map[string]int{}
	for range n {
		in, _ := p.Pick()
		counts[in.ID]++
	}
	return counts
}

func TestRegistryAndProviderUnderFaults(t *testing.T) {
	explore(t, func(w *world) {
		w.store("/r/s", "")
		p, err := NewRegistry(w.connector(), "/r").Provider(w.ctx, "s", nil)
		w.must(err)
		load := func() any { return picks(p, 4) }
		r := NewRegistry(w.connector(), "/r")
		reg, err := r.Register(w.ctx, Instance{Name: "s", ID: "a"})
		w.must(err)
		w.must(r.RegisterPermanent(w.ctx, Instance{Name: "s", ID: "b"}))
		w.converges(load, "map[a:2 b:2]")
		w.must(reg.Update(w.ctx, Instance{Disabled: true}))
		w.converges(load, "map[b:4]")
		w.must(reg.Close(w.ctx))
		w.must(r.Unregister(w.ctx, "s", "b"))
		w.converges(func() any { return p.Instances() }, "[]")
	})
}

func TestStrategies(t *testing.T) {
	calm(t, func(w *world) {
		r := NewRegistry(w.connector(), "/r")
		for _, id := range []string{"a", "b"} {
			w.must(r.RegisterPermanent(w.ctx, Instance{Name: "s", ID: id}))
		}
		random, err := r.Provider(w.ctx, "s", Random())
		w.must(err)
		if n := picks(random, 1000); n["a"] < 350 || n["b"] < 350 {
			w.t.Errorf("random picks: %v", n)
		}
		p, err := r.Provider(w.ctx, "s", Sticky(RoundRobin()))
		w.must(err)
		p.MarkDown(Instance{ID: "a"}, time.Second)
		w.shows(picks(p, 4), "map[b:4]")
		time.Sleep(time.Second)
		w.shows(picks(p, 4), "map[b:4]")
		p.MarkDown(Instance{ID: "b"}, time.Second)
		w.shows(picks(p, 4), "map[a:4]")
		p.MarkDown(Instance{ID: "a"}, time.Second)
		_, err = p.Pick()
		w.failsWith(err, ErrNoInstance)
	})
}

func TestProviderReportsChanges(t *testing.T) {
	calm(t, func(w *world) {
		r := NewRegistry(w.connector(), "/r")
		w.must(r.RegisterPermanent(w.ctx, Instance{Name: "s", ID: "b"}))
		p, err := r.Provider(w.ctx, "s", nil)
		w.must(err)
		var calls []string
		p.OnChange(func(all []Instance) {
			ids := ""
			for _, in := range all {
				ids += in.ID
			}
			calls = append(calls, fmt.Sprint(ids, picks(p, 2)))
		})
		w.must(r.RegisterPermanent(w.ctx, Instance{Name: "s", ID: "a"}))
		w.settle()
		w.store("/r/s/rubbish", "{")
		w.settle()
		w.must(r.RegisterPermanent(w.ctx, Instance{Name: "s", ID: "a", Disabled: true}))
		w.settle()
		w.must(r.Unregister(w.ctx, "s", "a"))
		w.settle()
		p.Close()
		w.shows(calls, "[bmap[b:2] abmap[a:1 b:1] abmap[b:2] bmap[b:2]]")
	})
}

func TestHostPortWithoutAnAddressIsEmpty(t *testing.T) {
	if got := (Instance{Port: 80}).HostPort(); got != "" {
		t.Errorf("got %q", got)
	}
}

func TestHostPortFallsBackOnSSLPort(t *testing.T) {
	for want, in := range map[string]Instance{"h:80": {Address: "h", Port: 80, SSLPort: 443}, "h:443": {Address: "h", SSLPort: 443}} {
		if got := in.HostPort(); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
