// SPDX-License-Identifier: Apache-2.0

package meter

import (
	"math"
	"strconv"
	"strings"
	"testing"
	"time"
)

func TestBuckets(t *testing.T) {
	for v := int64(0); v < 1<<50; v += 1 + v/97 {
		if i := bucketOf(v); float64(v) > upperBound(i) || float64(v) <= upperBound(i-1) {
			t.Fatalf("%d is in the bucket from %v to %v", v, upperBound(i-1), upperBound(i))
		}
	}
}

func TestDistribution(t *testing.T) {
	var d Distribution
	for v := range 10000 {
		d.Add(v + 1)
	}
	r := d.Read(0, time.Minute)
	if want := (Totals{10000, 1, 10000, 50005000}); r.Totals != want || r.All.UpTo(1024) != 1024 {
		t.Errorf("%+v, want %+v; %d up to 1024", r.Totals, want, r.All.UpTo(1024))
	}
	for q := 0.01; q < 1; q += 0.01 {
		if got := r.Quantile(r.All, q); math.Abs(got/(q*10000)-1) > 0.07 {
			t.Errorf("quantile %v is %v", q, got)
		}
	}
	d.Reset(0)
	d.Took(-time.Second)
	d.TookEach(math.MaxInt64, 2)
	if r := d.Read(0, time.Minute); r.All.Count() != 3 || r.Min != 0 || r.Sum < math.MaxInt64 {
		t.Errorf("extremes: %+v", r.Totals)
	}
}

func TestWindow(t *testing.T) {
	var d Distribution
	d.Add(3)
	d.Read(time.Minute, time.Minute)
	d.Add(9)
	if r := d.Read(2*time.Minute, time.Minute); r.Quantile(r.Recent, 0.5) != 9 || r.Span != time.Minute {
		t.Errorf("after two windows: %+v", r)
	}
	if r := d.Read(3*time.Minute, time.Minute); !math.IsNaN(r.Quantile(r.Recent, 0.5)) || r.Count != 2 {
		t.Errorf("after an idle window: %+v", r)
	}
}

func TestTraffic(t *testing.T) {
	var k Keyed
	var traffic Traffic
	for _, path := range []string{"/a", "/a/b", "/ab", "/", "", "/a/bc", "/\xff", "/\n", "/" + strings.Repeat("x", 299)} {
		traffic.Add(&k, path, 10)
	}
	traffic.Flush()
	for key, want := range map[string]Totals{"a": {3, 12, 15, 41}, "ab": {1, 13, 13, 13}, OtherKey: {3, 12, 310, 334}} {
		if got := k.Of(key).Read(0, time.Minute).Totals; got != want || len(k.All()) != 3 {
			t.Errorf("%s of %d keys: %+v, want %+v", key, len(k.All()), got, want)
		}
	}
	for i := range 2 * MaxKeys {
		k.Of(strconv.Itoa(i))
	}
	if len(k.All()) != MaxKeys || k.Of("new") != k.Of(OtherKey) {
		t.Errorf("%d keys", len(k.All()))
	}
}
