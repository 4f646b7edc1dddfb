// SPDX-License-Identifier: Apache-2.0

package shell

import (
	"fmt"
	"strings"
	"testing"

	"paddock/internal/security/acl"
	"paddock/internal/test/servertest"
	"paddock/zktest"
)

// digestOf returns the scheme and the ID of a login.
func digestOf(user, password string) string {
	return "digest:" + user + ":" + acl.DigestHashes([]byte(user + ":" + password))[0]
}

// The session lacks the admin permission, so it sees only masked hashes, and each parent needs a trial.
func TestNoPredictedRefusalIsDropped(t *testing.T) {
	const parents = 150
	shop := digestOf("shop", "pw")
	for name, tt := range map[string]struct {
		allowing func(i int) string
		refusing string
	}{
		"many ACLs": {
			func(i int) string { return shop + ":cdrw," + digestOf(fmt.Sprint("team", i), "pw") + ":cdrwa" },
			shop + ":r",
		},
		"another password": {
			func(int) string { return "world:anyone:r," + shop + ":cdrw" },
			"world:anyone:r," + digestOf("shop", "other") + ":cdrw",
		},
	} {
		for _, refuses := range []int{9, parents - 1, -1} {
			t.Run(fmt.Sprint(name, refuses), func(t *testing.T) {
				servertest.Bubble(t, func(t *testing.T) {
					addr, setup := zktest.Start(t).Addr(), ""
					for i := range parents {
						list := tt.allowing(i)
						if i == refuses {
							list = tt.refusing
						}
						setup += fmt.Sprintf("create -p /n/%03d/child\nsetAcl /n/%03[1]d %s\n", i, list)
					}
					try(t, addr, setup, "-stop-on-error", exitOK)
					if refuses < 0 {
						try(t, addr, "", asShop+"deleteall -b 1 /n", exitOK)
						return
					}
					before := try(t, addr, "", asShop+"ls -R /n", exitOK)
					for _, command := range []string{"deleteall -n /n", "deleteall -b 1 /n"} {
						try(t, addr, "", asShop+command, exitFailed, fmt.Sprintf("the ACL of /n/%03d (", refuses))
					}
					diff(t, try(t, addr, "", asShop+"ls -R /n", exitOK), before)
				})
			})
		}
	}
}

func TestANewChrootIsClosedLikeItsParent(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		addr := zktest.Start(t).Addr()
		try(t, addr, "create /prod x auth::cdrwa\ncreate /hidden x auth::cdrw\ncreate /open", asShop, exitOK)
		for chroot, status := range map[string]int{"/prod/shop": exitFailed, "/open/shop": exitOK, "/shop": exitOK} {
			try(t, addr, "/=pw=secret", asShop+"-server ADDR"+chroot+" import -", exitOK)
			try(t, addr, "", asShop+"get "+chroot+"/pw", exitOK, "secret")
			try(t, addr, "", "get "+chroot+"/pw", status)
		}
		try(t, addr, "/=pw=secret", asShop+"-server ADDR/hidden/shop import -", exitFailed, "admin permission")
		try(t, addr, "", asShop+"ls /hidden", exitOK, "[]")
	})
}

func TestTheChrootItselfIsCheckedFirst(t *testing.T) {
	servertest.Bubble(t, func(t *testing.T) {
		addr := zktest.Start(t).Addr()
		try(t, addr, "create /ro x world:anyone:r\ncreate /app\ncreate /app/a", "", exitOK)
		const file = `{"format":1,"root":"/","znodes":[
			{"path":"/","acl":[{"scheme":"world","id":"anyone","perms":"cdrwa"}]}]}`
		try(t, addr, file, "-server ADDR/ro/new import -n -", exitFailed, "the ACL of /ro above the chroot")
		for _, flags := range []string{"-n", "-b 1"} {
			try(t, addr, "", "-server ADDR/app deleteall / "+flags, exitFailed, "Arguments are not valid")
		}
		try(t, addr, "", "ls /app", exitOK, "[a]")
	})
}

func TestAFailedImportAccountsForRemovedReaders(t *testing.T) {
	const entry = `{"path":"/app/q","data":"ten bytes!","acl":[{"scheme":"auth","id":"","perms":"cdrwa"}]}`
	large := `{"path":"/app/%s","data":"` + strings.Repeat("x", 600_000) + `"},`
	for name, tt := range map[string]struct {
		earlier, want string
		oldReader     int
	}{
		"before any data": {"", "Stopped after 0 of 2", exitOK},
		"after some data": {fmt.Sprintf(large, "a") + fmt.Sprintf(large, "b"), "lost their old readers", exitFailed},
	} {
		t.Run(name, func(t *testing.T) {
			servertest.Bubble(t, func(t *testing.T) {
				addr := zktest.Start(t, zktest.WithSetting("enforceQuota", "true")).Addr()
				setup := "create /app\ncreate /app/q v auth::cdrwa," + digestOf("old", "pw") + ":r\nsetquota -B 5 /app/q"
				try(t, addr, setup, asShop+"-stop-on-error", exitOK)
				file := `{"format":1,"root":"/app","znodes":[` + tt.earlier + entry + `]}`
				try(t, addr, file, asShop+"import -f -", exitFailed, tt.want)
				try(t, addr, "", "-auth digest:old:pw get /app/q", tt.oldReader)

				try(t, addr, "", asShop+"delquota /app/q", exitOK)
				try(t, addr, file, asShop+"import -f -", exitOK, "1 set, 1 ACLs set")
				try(t, addr, "", "-auth digest:old:pw get /app/q", exitFailed)
			})
		})
	}
}

func TestAnAnonymousImportClosesAListedZnode(t *testing.T) {
	closed := `{"scheme":"digest","id":"` + strings.TrimPrefix(digestOf("shop", "pw"), "digest:") + `","perms":"cdrwa"}`
	for value, aclVersion := range map[string]string{"old": "1", "new": "2"} {
		servertest.Bubble(t, func(t *testing.T) {
			addr := zktest.Start(t, zktest.WithSetting("acl.subtrees", "/shop")).Addr()
			try(t, addr, "create /shop\ncreate /shop/db old", "-stop-on-error", exitOK)
			file := `{"format":1,"root":"/shop","znodes":[{"path":"/shop","acl":[` + closed + `]},` +
				`{"path":"/shop/db","data":"` + value + `"}]}`
			try(t, addr, file, "import -f -", exitOK, "1 ACLs set")
			try(t, addr, "", "get /shop/db", exitFailed, "Insufficient permission")
			try(t, addr, "", asShop+"get /shop/db", exitOK, value)
			try(t, addr, "", asShop+"stat /shop", exitOK, "aclVersion = "+aclVersion)
		})
	}
}

// The last znode is in a later transaction, and its entry in a later trial, than the first.
func TestAnInvalidACLIsFoundBeforeTheFirstWrite(t *testing.T) {
	entry := func(scheme, id string) string { return fmt.Sprintf(`{"scheme":%q,"id":%q,"perms":"r"}`, scheme, id) }
	const open = `{"scheme":"world","id":"anyone","perms":"cdrwa"}`
	pairs := []string{"/a", open}
	for i := range 1100 {
		pairs = append(pairs, fmt.Sprintf("/a/%04d", i), open+","+entry("ip", fmt.Sprintf("2001:db8::%x", i)))
	}
	for scheme, id := range map[string]string{"sasl": "b", "digest": "b", "ip": "1.2.3", "world": "b", "auth": ""} {
		servertest.Bubble(t, func(t *testing.T) {
			addr := zktest.Start(t).Addr()
			file := exportOf("/a", append(pairs, "/a/last", open+","+entry(scheme, id))...)
			for _, command := range []string{"import -n -", "import -"} {
				try(t, addr, file, command, exitFailed, "entry "+scheme+":", "for /a/last", "Nothing was written")
			}
			try(t, addr, "", "ls /a", exitFailed, "does not exist")
			try(t, addr, exportOf("/a", pairs...), "import -", exitOK, "1101 created")
		})
	}
}
