// SPDX-License-Identifier: Apache-2.0

package hostnames

import (
	"fmt"
	"testing"
	"time"

	"paddock/internal/test/testdns"
	"paddock/internal/test/testutil"
)

// kept returns a cache that has looked up the host zk1 by itself.
func kept(t *testing.T) (*Cache, *testdns.Zone) {
	zone := new(testdns.Zone)
	zone.Set("zk1", "192.0.2.1")
	zone.Set("stranger", "192.0.2.9")
	c := &Cache{Reverse: true}
	c.SetSource(zone)
	go c.Keep(t.Context(), func() []string { return []string{"zk1"} })
	time.Sleep(time.Second)
	return c, zone
}

func TestLookup(t *testing.T) {
	silence := func(z *testdns.Zone) { z.SetDelay(testdns.Timeout) }
	for name, c := range map[string]struct {
		change func(*testdns.Zone)
		want   string // for a dial, for a check, and the names of the first address
		within time.Duration
	}{
		"no change":      {func(*testdns.Zone) {}, "[192.0.2.1] [192.0.2.1] [zk1]", 0},
		"a new address":  {func(z *testdns.Zone) { z.Set("zk1", "192.0.2.2") }, "[192.0.2.2] [192.0.2.2] []", 0},
		"a removed name": {func(z *testdns.Zone) { z.Set("zk1", "") }, "[192.0.2.1] [] []", 0},
		"silence":        {silence, "[192.0.2.1] [192.0.2.1] [zk1]", 2 * freshWithin},
		"a long silence": {func(z *testdns.Zone) {
			silence(z)
			time.Sleep(time.Hour)
		}, "[192.0.2.1] [192.0.2.1] [zk1]", 2 * freshWithin},
		"silence after a removal": {func(z *testdns.Zone) {
			z.Set("zk1", "")
			time.Sleep(refreshEvery)
			silence(z)
			time.Sleep(time.Minute)
		}, "[192.0.2.1] [] []", 2 * freshWithin},
	} {
		t.Run(name, func(t *testing.T) {
			testutil.VirtualTime(t, func(t *testing.T) {
				cache, zone := kept(t)
				c.change(zone)
				began := time.Now()
				dialled := cache.Addresses(t.Context(), "zk1").Values
				checked, _ := cache.LookupHost(t.Context(), "zk1")
				names, _ := cache.LookupAddr(t.Context(), "192.0.2.1")
				if got, took := fmt.Sprint(dialled, checked, names), time.Since(began); got != c.want || took > c.within {
					t.Errorf("%s after %v, want %s within %v", got, took, c.want, c.within)
				}
			})
		})
	}
}

func TestMoveIsNoticedInTheBackground(t *testing.T) {
	testutil.VirtualTime(t, func(t *testing.T) {
		cache, zone := kept(t)
		moved := cache.Addresses(t.Context(), "zk1").Moved
		zone.Set("zk1", "192.0.2.2")
		select {
		case <-moved:
		case <-time.After(refreshEvery):
			t.Fatal("the name was not looked up again")
		}
		time.Sleep(time.Second)
		zone.SetDelay(testdns.Timeout)
		if names, err := cache.LookupAddr(t.Context(), "192.0.2.2"); fmt.Sprint(names) != "[zk1]" {
			t.Errorf("the new address has the names %v: %v", names, err)
		}
	})
}

func TestOtherNamesAreNotKept(t *testing.T) {
	testutil.VirtualTime(t, func(t *testing.T) {
		cache, zone := kept(t)
		if a := cache.Addresses(t.Context(), "stranger"); a.Err != nil {
			t.Fatal(a.Err)
		}
		zone.SetDelay(testdns.Timeout)
		if a := cache.Addresses(t.Context(), "stranger"); a.Err == nil {
			t.Errorf("it has kept %v", a.Values)
		}
	})
}
