// SPDX-License-Identifier: Apache-2.0

package words

import (
	"cmp"
	"context"
	"strings"
)

// Identify adds the ID, product and version of each server that is up. It opens no session.
// Errors leave the fields empty, because the row already says whether the server is healthy.
func (c Client) Identify(ctx context.Context, all []Status) {
	InParallel(len(all), func(i int) {
		if all[i].State == Ready || all[i].State == NotReady {
			c.identify(ctx, &all[i])
		}
	})
}

func (c Client) identify(ctx context.Context, s *Status) {
	var id string
	srvr, _ := c.Srvr(ctx, s.Addr)
	if srvr.Version != "" && !srvr.Paddock {
		s.Product = "zookeeper"
		s.Version, _, _ = strings.Cut(srvr.Version, "-") // a commit hash follows
		conf, _ := c.Conf(ctx, s.Addr)
		id = conf.ServerID
	} else {
		l, _ := c.Lineage(ctx, s.Addr) // unlike srvr, it works without a leader
		id = l.Server
		if srvr.Paddock || id != "" {
			s.Product = "paddock"
		}
		_, s.Version, _ = strings.Cut(srvr.Version, "-paddock-")
	}
	if s.Mode != "standalone" {
		s.ID = cmp.Or(id, s.ID)
	}
}
