// SPDX-License-Identifier: Apache-2.0

package shell

import (
	"strings"
	"testing"

	"paddock/internal/test/servertest"
	"paddock/zktest"
)

// exportOf returns a file with this root, and pairs of a path and an ACL.
func exportOf(root string, pairs ...string) string {
	var znodes []string
	for i := 0; i < len(pairs); i += 2 {
		znodes = append(znodes, `{"path":"`+pairs[i]+`","acl":[`+pairs[i+1]+`]}`)
	}
	return `{"format":1,"root":"` + root + `","znodes":[` + strings.Join(znodes, ",") + `]}`
}

func TestCopiesNeedConsent(t *testing.T) {
	const (
		open    = `{"scheme":"world","id":"anyone","perms":"cdrwa"}`
		login   = `{"scheme":"auth","id":"","perms":"cdrwa"}`
		staging = `{"scheme":"digest","id":"staging:hash","perms":"cdrwa"}`
		both    = login + "," + staging
	)
	for name, tt := range map[string]struct{ command, file, concern string }{
		"other identities":     {"import -f -", exportOf("/prod", "/prod", staging), "replace the identities of /prod (--no-acl"},
		"one more, in place":   {"import -f -", exportOf("/prod", "/prod", both), ""},
		"one more, elsewhere":  {"import -f - /prod", exportOf("/s", "/s", both), "replace the identities of /prod"},
		"the session's own":    {"import -f - /prod", exportOf("/s", "/s", login, "/s/new", staging), ""},
		"a new znode":          {"import -k - /prod", exportOf("/s", "/s", staging, "/s/new", staging), "/prod/new would get"},
		"a new open znode":     {"import -f - /prod", exportOf("/s", "/s", open, "/s/new", open), "/prod/new would get"},
		"the target's ACLs":    {"import -f --no-acl - /prod", exportOf("/s", "/s", staging, "/s/new", staging), ""},
		"closed in particular": {"import -k --no-acl - /apps", exportOf("/s", "/s", open, "/s/new", staging), "anyone could read /apps/new"},
		"the same for cp":      {"cp -k --no-acl /apps/shop /apps/billing", "", "anyone could read /apps/billing/key"},
		"pruning the source":   {"import -f --prune - /apps", exportOf("/apps/shop", "/apps/shop", open), "would delete /apps/shop,"},
		"pruning every child":  {"import -f --prune - /apps", exportOf("/s", "/s", open), "every child of the target: /apps/billing and 1 more"},
		"pruning some":         {"import -f --prune - /apps", exportOf("/s", "/s", open, "/s/shop", open), ""},
		"pruning in place":     {"import -f --prune -", exportOf("/apps", "/apps", open), ""},
	} {
		t.Run(name, func(t *testing.T) {
			servertest.Bubble(t, func(t *testing.T) {
				addr := zktest.Start(t).Addr()
				try(t, addr, `create /prod '' auth::cdrwa
					create -p /apps/billing
					create /apps/shop
					create /apps/shop/key '' auth::cdrwa`, asShop+"-stop-on-error", exitOK)
				command := asShop + tt.command
				if tt.concern != "" {
					before := try(t, addr, "", asShop+"export /", exitOK)
					try(t, addr, tt.file, command+" -n", exitOK, tt.concern, "needs --yes")
					try(t, addr, tt.file, command, exitFailed, tt.concern, "add --yes")
					try(t, addr, "", asShop+"export /", exitOK, before)
					command += " --yes"
				}
				if out := try(t, addr, tt.file, command, exitOK); strings.HasPrefix(out, "0 created, 0 set, 0 ACLs set, 0 deleted") {
					t.Errorf("nothing was written: %s", out)
				}
			})
		})
	}
}

func TestAMistypedPasswordIsFoundBeforeTheFirstWrite(t *testing.T) {
	const queue = `{"format":1,"root":"/app","znodes":[{"path":"/app/a"},{"path":"/app/closed","counter":5}]}`
	for command, want := range map[string]string{
		"deleteall -b 1 /app":               "delete children",
		"setAcl -R -n /app world:anyone:r":  "set ACLs",
		"import -k -":                       "the sequence counter cannot be kept",
		"mv /app/closed/key /app/elsewhere": "delete children",
	} {
		servertest.Bubble(t, func(t *testing.T) {
			addr := zktest.Start(t).Addr()
			try(t, addr, `create -p /app/closed/key
				create /app/z
				setAcl /app/closed auth::cdrwa,world:anyone:r`, asShop+"-stop-on-error", exitOK)
			before := try(t, addr, "", asShop+"export /", exitOK)
			try(t, addr, queue, "-auth digest:shop:typo "+command, exitFailed, want)
			try(t, addr, "", asShop+"export /", exitOK, before)
		})
	}
}

func TestAListedZnodeAboveTheChrootIsCheckedFirst(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		addr := isolatedShop(t, "/shop", "srvr")
		try(t, addr, "", asShop+"setAcl /shop auth::crwa", exitOK)
		try(t, addr, "", asShop+"-server ADDR/shop/db mv -n /password /new", exitFailed,
			"the ACL of /shop above the chroot (unreadable)")
	})
}

func TestARefusalNamesAZnodeWithoutTheChroot(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		addr := isolatedShop(t, "/shop", "srvr")
		try(t, addr, "", asShop+"setAcl /shop/db auth::crwa", exitOK)
		try(t, addr, "", asShop+"-server ADDR/shop mv -n /db/password /new", exitFailed, "the ACL of /db (")
		try(t, addr, "", asShop+"-server ADDR/shop/db mv -n /password /new", exitFailed, "the ACL of / (")
	})
}

func TestAFileWithAnUnknownListIsNotGuessedAt(t *testing.T) {
	const file = `{"format":1,"root":"/s","listUnknown":true,"znodes":[
		{"path":"/s","acl":[{"scheme":"auth","id":"","perms":"cdrwa"}],"listed":true},
		{"path":"/s/db","acl":[{"scheme":"world","id":"anyone","perms":"cdrwa"}]}]}`
	servertest.Bubble(t, func(t *testing.T) {
		addr := isolatedShop(t, "/shop", "srvr")
		try(t, addr, file, asShop+"import - /archive/s", exitFailed, "/archive/s/db", "mark in the file",
			"Export again", "--acl-subtrees", `delete "listUnknown"`)
		try(t, addr, "", "ls /archive", exitOK, "[]")
		asListed := strings.Replace(file, `"listUnknown":true,`, "", 1)
		try(t, addr, asListed, asShop+"import - /archive/listed", exitOK)
		try(t, addr, "", "get /archive/listed/db", exitFailed)
		try(t, addr, strings.Replace(asListed, `,"listed":true`, "", 1), asShop+"import - /archive/unlisted", exitOK)
		try(t, addr, "", "get /archive/unlisted/db", exitOK)
		try(t, addr, file, asShop+"import - /shop/s", exitOK, "2 created")
	})
}

func TestOnlyNoneResolvesTheMarksOfAFile(t *testing.T) {
	const (
		closed = `"acl":[{"scheme":"auth","id":"","perms":"cdrwa"}]`
		open   = `{"path":"/p/s/db","acl":[{"scheme":"world","id":"anyone","perms":"cdrwa"}]}`
		head   = `{"format":1,"root":"/p/s","listUnknown":true,`
		marked = head + `"znodes":[{"path":"/p/s",` + closed + `,"listed":true},` + open + `]}`
		below  = head + `"listedAncestor":{"path":"/p",` + closed + `},"znodes":[` + open + `]}`
	)
	for name, tt := range map[string]struct {
		file, list       string
		imports, anyones int // the statuses of the import, and of an anonymous get
	}{
		"no list":                    {marked, "none", exitOK, exitOK},
		"no list above":              {below, "none", exitOK, exitOK},
		"the list may name a chroot": {marked, "/q", exitFailed, exitFailed},
		"the ancestor may be listed": {below, "/*", exitFailed, exitFailed},
	} {
		t.Run(name, func(t *testing.T) {
			servertest.Bubble(t, func(t *testing.T) {
				addr := isolatedShop(t, "/shop", "srvr")
				try(t, addr, tt.file, asShop+"-acl-subtrees "+tt.list+" import - /archive/s", tt.imports)
				try(t, addr, "", "get /archive/s/db", tt.anyones)
			})
		})
	}
}

func TestADryRunFindsAnInvalidACL(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		addr := zktest.Start(t, zktest.WithSetting("DigestAuthenticationProvider.enabled", "false")).Addr()
		try(t, addr, "", "create /a", exitOK)
		try(t, addr, "", "setAcl -R -n /a world:anyone:cdrwa,foo:bar:r", exitFailed, "does not accept the entry foo:bar")
		file := exportOf("/b", "/b", `{"scheme":"digest","id":"app:hash","perms":"r"}`)
		try(t, addr, file, "import -n -", exitFailed, "does not accept the entry digest:app")
	})
}
