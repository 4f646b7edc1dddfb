// SPDX-License-Identifier: Apache-2.0

package search

import (
	"context"
	"errors"
	"regexp"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"paddock/internal/test/testnet"
	"paddock/zktest"
)

func TestRunPausesAndStops(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		c := zktest.Start(t).Connect()
		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		var worked time.Time
		err := Run(ctx, c, Query{Root: "/", Pattern: regexp.MustCompile("a"), Names: true}, func(_ *Match, n Counts) error {
			switch n.Visited {
			case 1:
				time.Sleep(burst) // stands for work
				worked = time.Now()
			case 2:
				if pause := time.Since(worked); pause != burst {
					t.Errorf("the search paused for %v", pause)
				}
				stop()
			default:
				t.Error("the search goes on")
			}
			return nil
		})
		if !errors.Is(err, context.Canceled) {
			t.Errorf("got %v, want the context's error", err)
		}
	})
}

func TestExcerptHasWholeCharacters(t *testing.T) {
	long := strings.Repeat("好a", 100)
	m := find(regexp.MustCompile("x.*"), long+"aax"+long, "value")
	if all := m.Before + "|" + m.Text + "|" + m.After; !utf8.ValidString(all) || len(all) > 4*around {
		t.Errorf("the excerpt is %q", all)
	}
}

func TestEachCharacterSetIsSearched(t *testing.T) {
	for _, c := range []struct {
		data, pattern string
		found         bool
	}{
		{"city=Köln", "Köln", true},
		{"city=K\xf6ln", "Köln", true},
		{"city=\xb1\xb1\xbe\xa9", "北京", true},
		{"city=K\xf6ln", "Bonn", false},
		{"city=Köln", "KÃ¶ln", false}, // UTF-8 is not read as Latin-1
	} {
		if m := findInValue(regexp.MustCompile(c.pattern), []byte(c.data)); (m != nil) != c.found {
			t.Errorf("%s in %q: got %+v", c.pattern, c.data, m)
		}
	}
}
