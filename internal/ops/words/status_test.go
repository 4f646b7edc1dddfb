// SPDX-License-Identifier: Apache-2.0

package words

import (
	"errors"
	"strings"
	"testing"
)

func TestReport(t *testing.T) {
	const paddock = "Zookeeper version: 3.9.5-paddock-0.1.0, built on\nZxid: 0x7\nMode: follower\n"
	type answers map[string]string // any other word fails
	for _, tt := range []struct {
		name    string
		answers answers
		want    string // how the line begins
	}{
		{"ready", answers{"srvr": paddock, "redy": "ready\n"}, "a:1  ready  follower  0x7\n"},
		{"serves and is not ready", answers{"srvr": paddock, "redy": "not ready: slow\n"}, "a:1  not-ready  follower  0x7  slow\n"},
		{"version without redy", answers{"srvr": paddock, "redy": ""}, "a:1  ready  follower  0x7\n"},
		{"ends between the words", answers{"srvr": paddock}, "a:1  not-ready  follower  0x7  refused\n"},
		{"Apache", answers{"srvr": "Zookeeper version: 3.9.5-293c\nZxid: 0x7\nMode: leader\n"}, "a:1  ready  leader  0x7\n"},
		{"read-only", answers{"srvr": "Zxid: 0x7\nMode: read-only\n"}, "a:1  not-ready  read-only  0x7  it has no leader\n"},
		{"looking", answers{"srvr": "This ZooKeeper instance is not currently serving requests\n"}, "a:1  not-ready  -  -  it is not"},
		{"other protocol", answers{"srvr": "HTTP/1.1 400 Bad Request\r\n"}, "a:1  down  -  -  no answer to srvr"},
		{"down", nil, "a:1  down  -  -  refused\n"},
	} {
		var out strings.Builder
		ok, err := Report(&out, []string{"a:1"}, func(_, word string) (string, error) {
			if text, ok := tt.answers[word]; ok {
				return text, nil
			}
			return "", errors.New("refused")
		})
		if err != nil || !strings.HasPrefix(out.String(), tt.want) || ok != strings.Contains(tt.want, " ready ") {
			t.Errorf("%s: got %q, %v, %v; want %q", tt.name, &out, ok, err, tt.want)
		}
	}
}
