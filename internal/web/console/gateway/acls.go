// SPDX-License-Identifier: Apache-2.0

package gateway

import (
	"encoding/json"
	"math"

	"paddock/internal/ops/znodes/znode"
	"paddock/internal/web/console/api"
	"paddock/zk"
)

func (g *Gateway) getACL(c *api.Call) error {
	client, path, err := g.target(c)
	if err != nil {
		return err
	}
	list, stat, err := client.GetACL(c.Context(), path)
	if err != nil {
		return err
	}
	return c.JSON(znode.JSON{ACL: znode.ACLOf(list), Path: path, Stat: znode.StatOf(stat)})
}

func (g *Gateway) setACL(c *api.Call) error {
	version, err := c.Int("version", int(zk.AnyVersion), int(zk.AnyVersion), math.MaxInt32)
	if err != nil {
		return err
	}
	var in struct {
		ACL        []api.ACLEntry
		Path, Stat json.RawMessage // unused, but the response to GET has them
	}
	if err := c.Decode(&in); err != nil {
		return err
	}
	list, err := api.ParseACL(in.ACL)
	if err != nil {
		return err
	}
	client, path, err := g.target(c)
	if err != nil {
		return err
	}
	stat, err := client.SetACL(c.Context(), path, list, int32(version))
	if err != nil {
		return err
	}
	return c.JSON(znode.JSON{Path: path, Stat: znode.StatOf(stat)})
}
