// SPDX-License-Identifier: Apache-2.0

package gateway

import (
	"fmt"
	"slices"
	"strings"

	"paddock/internal/ops/znodes/znode"
	"paddock/internal/web/console/api"
	"paddock/zk"
)

type opJSON struct {
	Op, Path            string
	Data                *string
	DataBase64          []byte
	Version             *int32
	ACL                 []api.ACLEntry
	Ephemeral, Sequence bool
}

type resultJSON struct {
	Path string      `json:"path"`
	Stat *znode.Stat `json:"stat,omitempty"`
}

func (g *Gateway) multi(c *api.Call) error {
	var in struct{ Ops []opJSON }
	if err := c.Decode(&in); err != nil {
		return err
	}
	if len(in.Ops) == 0 {
		return api.BadRequest("ops is empty")
	}
	ops := make([]zk.Op, len(in.Ops))
	for i, o := range in.Ops {
		var err error
		if ops[i], err = o.parse(c); err != nil {
			return errorAt(i, fmt.Sprintf("ops[%d]: ", i), err)
		}
	}
	client, err := g.client(c)
	if err != nil {
		return err
	}
	var paths []string
	for _, o := range in.Ops {
		paths = append(paths, o.Path)
	}
	c.Subject = strings.Join(slices.Compact(paths), ",")
	results, err := client.Multi(c.Context(), ops...)
	if i := slices.IndexFunc(results, func(r zk.OpResult) bool { return r.Err != nil }); i >= 0 {
		return errorAt(i, "", err)
	} else if err != nil {
		return err
	}
	out := make([]resultJSON, len(results))
	for i, r := range results {
		switch out[i].Path = in.Ops[i].Path; in.Ops[i].Op {
		case "create":
			out[i].Path = r.Path
		case "set":
			out[i].Stat = new(znode.StatOf(r.Stat))
		}
	}
	return c.JSON(map[string]any{"results": out})
}

func errorAt(i int, prefix string, err error) error {
	e := api.ErrorOf(err)
	e.Op, e.Message = &i, prefix+e.Message
	return e
}

// parse refuses a field that the operation would ignore.
func (o opJSON) parse(c *api.Call) (op zk.Op, err error) {
	data, version := o.DataBase64, zk.AnyVersion
	if o.Data != nil {
		data = []byte(*o.Data)
	}
	if o.Version != nil {
		version = *o.Version
	}
	switch creates := o.Op == "create"; {
	case !slices.Contains([]string{"create", "set", "delete", "check"}, o.Op):
		return op, api.BadRequest("op must be create, set, delete or check")
	case o.Data != nil && o.DataBase64 != nil:
		return op, api.BadRequest("give only one of data and dataBase64")
	case creates && o.Version != nil:
		return op, api.BadRequest("create takes no version")
	case !creates && (o.ACL != nil || o.Ephemeral || o.Sequence):
		return op, api.BadRequest("only create takes acl, ephemeral and sequence")
	case o.Op == "set":
		return zk.SetOp(o.Path, data, version), nil
	case !creates && data != nil:
		return op, api.BadRequest("%s takes no data", o.Op)
	case o.Op == "delete":
		return zk.DeleteOp(o.Path, version), nil
	case o.Op == "check":
		return zk.CheckOp(o.Path, version), nil
	}
	list := zk.OpenACL
	if o.ACL != nil {
		if list, err = api.ParseACL(o.ACL); err != nil {
			return op, err
		}
	}
	flags, err := createFlags(c, o.Ephemeral, o.Sequence)
	return zk.CreateOp(o.Path, data, list, flags), err
}
