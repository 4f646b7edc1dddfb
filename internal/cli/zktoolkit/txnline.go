// SPDX-License-Identifier: Apache-2.0

package zktoolkit

import (
	"fmt"
	"strings"
	"time"

	"paddock/jute"
	"paddock/proto"
)

// txnLine formats a transaction. An ACL puts line breaks into it.
func txnLine(t *proto.Txn) string {
	line := fmt.Sprintf("%s session 0x%x cxid 0x%x zxid %s %s %s", time.UnixMilli(t.Time).Format("1/2/06, 3:04:05 PM MST"),
		uint64(t.Session), uint64(t.Cxid), t.Zxid, t.Type, bodyText(t.Body))
	return strings.TrimSuffix(line, "\n")
}

func bodyText(body jute.Record) string {
	switch b := body.(type) {
	case *proto.CreateTxn:
		return fmt.Sprintf("%s,%t,%d", createText(b.Path, b.Data, b.ACL), b.Ephemeral, b.ParentCversion)
	case *proto.CreateContainerTxn:
		return fmt.Sprintf("%s,%d", createText(b.Path, b.Data, b.ACL), b.ParentCversion)
	case *proto.CreateTTLTxn:
		return fmt.Sprintf("%s,%d,%d", createText(b.Path, b.Data, b.ACL), b.ParentCversion, b.TTL)
	case *proto.SetDataTxn:
		return fmt.Sprintf("%s,%s,%d", b.Path, asText(b.Data), b.Version)
	case *proto.SetACLTxn:
		list := join(b.ACL, ",", func(a proto.ACL) string { return "s{" + aclText(a) + "}" })
		return fmt.Sprintf("%s,v{%s},%d", quote(b.Path), list, b.Version)
	case *proto.DeleteTxn:
		return quote(b.Path)
	case *proto.CreateSessionTxn:
		return fmt.Sprint(b.TimeOut)
	case *proto.CloseSessionTxn:
		return "v{" + join(b.Paths, ",", quote) + "}"
	case *proto.ErrorTxn:
		return fmt.Sprint(int32(b.Err))
	case *proto.MultiTxn:
		return join(b.Ops, ";", func(op proto.SubTxn) string { // 3.9 prints the encoded bytes
			c := jute.Encoder(nil)
			op.Body.Fields(&c)
			return op.Type.String() + ":" + asText(c.Bytes())
		})
	}
	return ""
}

func createText(path string, data []byte, acl []proto.ACL) string {
	return fmt.Sprintf("%s,%s,[%s]", path, asText(data), join(acl, ", ", func(a proto.ACL) string { return aclText(a) + "\n" }))
}

func aclText(a proto.ACL) string {
	return fmt.Sprintf("%d,s{%s,%s}", a.Perms, quote(a.Scheme), quote(a.ID))
}

var escapes = strings.NewReplacer("\x00", "%00", "\n", "%0A", "\r", "%0D", ",", "%2C", "}", "%7D", "%", "%25")

func quote(s string) string { return "'" + escapes.Replace(s) }

// asText replaces invalid UTF-8 as Java does. Unlike jute.Normalize, it keeps characters above U+FFFF.
func asText(b []byte) string {
	var out strings.Builder
	from := 0
	for i, r := range string(b) {
		if r > 0xffff {
			out.WriteString(jute.Normalize(b[from:i]))
			n, _ := out.WriteRune(r)
			from = i + n
		}
	}
	return out.String() + jute.Normalize(b[from:])
}

func join[T any](items []T, separator string, text func(T) string) string {
	parts := make([]string, len(items))
	for i, item := range items {
		parts[i] = text(item)
	}
	return strings.Join(parts, separator)
}
