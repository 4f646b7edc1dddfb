// SPDX-License-Identifier: Apache-2.0

package storage

import (
	"errors"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"time"

	"paddock/internal/sys/vfs"
	"paddock/proto"
)

// sizedDisk reports any size and any free space.
type sizedDisk struct {
	vfs.FS
	size, free int64
}

func (d *sizedDisk) Capacity(string) (int64, error) { return d.size, nil }
func (d *sizedDisk) Free(string) (int64, error)     { return d.free, nil }

var midnight = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)

func hour(h int) time.Time { return midnight.Add(time.Duration(h) * time.Hour) }

// hourly returns a store with one log of about 10 kB and one snapshot for each hour. The zxid is
// the hour. The snapshots of restored have no log.
func hourly(t *testing.T, disk *sizedDisk, hours int, restored ...int) (*Store, *strings.Builder) {
	return hourlyByClock(t, disk, hour, hours, restored...)
}

func hourlyByClock(t *testing.T, disk *sizedDisk, clock func(int) time.Time, hours int, restored ...int) (*Store, *strings.Builder) {
	disk.FS = vfs.NewMem()
	o, said := testOptions(disk), new(strings.Builder)
	o.History, o.Logger = 24*time.Hour, slog.New(slog.NewTextHandler(said, nil))
	s := started(t, o)
	for h := 1; h <= hours; h++ {
		if z := proto.Zxid(h); !slices.Contains(restored, h) {
			var b Batch
			b.Add(&proto.Txn{Zxid: z, Time: clock(h).UnixMilli(), Type: proto.OpSetData, Body: &proto.SetDataTxn{Path: "/", Data: make([]byte, 10_000)}})
			if err := s.Log().AppendSync(&b); err != nil {
				t.Fatal(err)
			}
			s.Log().Roll()
		}
		writeSnapshot(t, s, proto.Zxid(h))
	}
	return s, said
}

// trimmed returns the zxids of the snapshots that stay, and that of the first log.
func trimmed(t *testing.T, s *Store, now time.Time) (snapshots []int, firstLog int) {
	t.Helper()
	if _, err := s.Trim(now); err != nil {
		t.Fatal(err)
	}
	logs, files, err := s.purgeable()
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range files {
		snapshots = append(snapshots, int(f.Zxid))
	}
	return snapshots, int(logs[0].Zxid)
}

func TestHistoryReachesADay(t *testing.T) {
	s, said := hourly(t, &sizedDisk{size: 1 << 40, free: 1 << 39}, 40, 30)
	snapshots, first := trimmed(t, s, hour(40))
	if !slices.Equal(snapshots, []int{15, 21, 27, 30, 36, 38, 39, 40}) || first != 15 || s.Reach() != (Reach{From: hour(16).Local()}) {
		t.Errorf("snapshots %v, logs from %d, %+v", snapshots, first, s.Reach())
	}
	// Nothing is written for a day. What was thinned out goes whole, when all of it is too old.
	if snapshots, first = trimmed(t, s, hour(50)); snapshots[0] != 21 {
		t.Errorf("at hour 50: snapshots %v, logs from %d", snapshots, first)
	}
	if snapshots, first = trimmed(t, s, hour(70)); !slices.Equal(snapshots, []int{38, 39, 40}) || first != 38 || said.Len() > 0 {
		t.Errorf("at hour 70: snapshots %v, logs from %d; %s", snapshots, first, said)
	}
}

func TestRetentionWithOneFutureDate(t *testing.T) {
	for wrong, want := range map[int][]int{
		5:  {15, 21, 27, 33, 38, 39, 40},
		22: {15, 21, 22, 28, 34, 38, 39, 40},
	} {
		clock := func(h int) time.Time {
			if h == wrong {
				return hour(h).AddDate(1, 0, 0)
			}
			return hour(h)
		}
		s, _ := hourlyByClock(t, &sizedDisk{size: 1 << 40, free: 1 << 39}, clock, 40)
		if got, _ := trimmed(t, s, hour(40)); !slices.Equal(got, want) {
			t.Errorf("wrong clock at hour %d: snapshots %v, want %v", wrong, got, want)
		}
	}
}

// Operators make room by deleting old logs. The logs that are left still need a snapshot before them.
func TestHistoryOutlivesItsOldestLogs(t *testing.T) {
	disk := &sizedDisk{size: 1 << 40, free: 1 << 39}
	s, _ := hourly(t, disk, 6)
	if snapshots, _ := trimmed(t, s, hour(6)); !slices.Equal(snapshots, []int{0, 4, 5, 6}) {
		t.Fatalf("snapshots %v", snapshots)
	}
	logs, _, err := s.purgeable()
	if err != nil {
		t.Fatal(err)
	}
	if err := disk.Remove(logs[0].Path); err != nil {
		t.Fatal(err)
	}
	writeSnapshot(t, s, 7)
	writeSnapshot(t, s, 8)
	if snapshots, _ := trimmed(t, s, hour(8)); !slices.Equal(snapshots, []int{0, 4, 6, 7, 8}) {
		t.Errorf("without the oldest log: snapshots %v", snapshots)
	}
}

func TestHistoryYieldsToRoom(t *testing.T) {
	disk := &sizedDisk{size: 1 << 40, free: 1 << 39}
	s, said := hourly(t, disk, 20)
	for _, c := range []struct {
		name       string
		size, free int64
		oldest     int
	}{
		{"a fifth of the disk", 530_000, 1 << 39, 9},
		{"no more than is left", 530_000, 10_000, 15},
		{"the same again", 530_000, 52_000, 15},
		{"no room", 1, 0, 18},
	} {
		disk.size, disk.free = c.size, c.free
		if snapshots, _ := trimmed(t, s, hour(20)); snapshots[0] != c.oldest || !s.Reach().Cut || !s.Reach().From.Equal(hour(c.oldest+1)) {
			t.Errorf("%s: snapshots %v, %+v", c.name, snapshots, s.Reach())
		}
	}
	if n := strings.Count(said.String(), "retaining less history"); n != 1 {
		t.Errorf("%d warnings: %s", n, said)
	}
	if trimmed(t, s, hour(43)); s.Reach().Cut {
		t.Error("history is whole again, and still counts as cut")
	}
}

func TestTenYearsOfHistoryPromiseADay(t *testing.T) {
	disk := &sizedDisk{size: 1_600_000, free: 1 << 39}
	s, said := hourly(t, disk, 50)
	s.opt.History = 3650 * 24 * time.Hour
	if snapshots, _ := trimmed(t, s, hour(50)); snapshots[0] == 0 || s.Reach().Cut || said.Len() > 0 {
		t.Errorf("with room for more than a day: snapshots %v, %+v; %s", snapshots, s.Reach(), said)
	}
	disk.size = 530_000
	if snapshots, _ := trimmed(t, s, hour(50)); !s.Reach().Cut {
		t.Errorf("with room for less than a day: snapshots %v, %+v", snapshots, s.Reach())
	}
}

func TestFullDiskTakesAllHistory(t *testing.T) {
	s, _ := hourly(t, &sizedDisk{size: 1 << 40, free: 1 << 39}, 10)
	s.makeRoom(errFound)
	if snapshots, first := trimmed(t, s, hour(10)); len(snapshots) != MinRetain || first != 8 {
		t.Errorf("snapshots %v, logs from %d", snapshots, first)
	}
}

// No tool can rebuild a moment within the oldest snapshot.
func TestReachBeginsAfterAFuzzySnapshot(t *testing.T) {
	for _, lastZxid := range []bool{false, true} {
		s, _ := hourly(t, &sizedDisk{}, 5)
		s.opt.WriteDigest, s.opt.WriteLastZxid = true, lastZxid
		w, err := s.CreateSnapshot(0)
		if err == nil {
			err = newInitialTree().writeTo(w)
		}
		if err == nil {
			_, _, err = w.Finish(3, &SnapDigest{Zxid: 3, Version: proto.DigestVersion})
		}
		if err = errors.Join(err, s.NoteReach(hour(9))); err != nil || !s.Reach().From.Equal(hour(4)) {
			t.Errorf("%+v, %v", s.Reach(), err)
		}
	}
}
