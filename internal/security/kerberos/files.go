// SPDX-License-Identifier: Apache-2.0

package kerberos

import (
	"cmp"
	"fmt"
	"os"
	"regexp"
	"slices"
	"sort"
	"strings"

	"github.com/jcmturner/gokrb5/v8/credentials"
	"github.com/jcmturner/gokrb5/v8/keytab"

	"paddock/internal/security/jaas"
	"paddock/internal/sys/textfile"
)

// anyPrincipal lets an Acceptor use every principal of its keytab.
const anyPrincipal = "*"

var (
	filePrefix = regexp.MustCompile(`(?i)^(WR)?FILE:`)
	cacheType  = regexp.MustCompile(`^[A-Z]{2,}:`)
)

func keytabPath(e jaas.Entry, conf settings) string {
	return filePrefix.ReplaceAllString(cmp.Or(e.Options["keyTab"], conf.LibDefaults.DefaultKeytabName), "")
}

func cachePath(e jaas.Entry) string {
	usual := fmt.Sprintf("/tmp/krb5cc_%d", os.Getuid())
	return filePrefix.ReplaceAllString(cmp.Or(e.Options["ticketCache"], os.Getenv("KRB5CCNAME"), usual), "")
}

// sameName compares principals as Java does when it looks for its own keys and tickets: tools for
// Active Directory spell them in any case. It is not for identities, which are exact.
func sameName(a, b string) bool { return strings.EqualFold(a, b) }

// readKeytab returns the keys of principal that have one of the given types, the newest first.
// Those in another spelling follow, since they may be another principal's. There is at least one.
func readKeytab(path, principal string, permitted []int32) (*keytab.Keytab, error) {
	data, err := textfile.ReadRaw(path)
	if err != nil {
		return nil, fmt.Errorf("keytab: %w", err)
	}
	all, own, alike := keytab.New(), keytab.New(), keytab.New()
	if guarded(func() error { return all.Unmarshal(data) }) != nil {
		// The library's error quotes the file, keys included.
		return nil, fmt.Errorf("%s is not a keytab, or is corrupt: export it again", path)
	}
	sort.SliceStable(all.Entries, func(i, j int) bool { return all.Entries[i].KVNO > all.Entries[j].KVNO })
	var others []string
	for _, e := range all.Entries {
		switch name := e.Principal.String(); {
		case principal != anyPrincipal && !sameName(name, principal):
			others = append(others, name)
		case !slices.Contains(permitted, e.Key.KeyType):
		case name == principal:
			own.Entries = append(own.Entries, e)
		default:
			alike.Entries = append(alike.Entries, e)
		}
	}
	own.Entries = append(own.Entries, alike.Entries...)
	if len(others) == len(all.Entries) {
		return nil, fmt.Errorf("keytab %s has no key of %s, only of %q: correct the principal, or export its keys", path, principal,
			slices.Compact(slices.Sorted(slices.Values(others))))
	}
	if len(own.Entries) == 0 {
		return nil, fmt.Errorf("keytab %s has no key of %s that krb5.conf permits (%s)", path, principal, typesHint)
	}
	return own, nil
}

// readCache returns the valid ticket-granting ticket in a file that kinit wrote, and its
// owner. The owner must be principal, unless that is empty; another owner comes with the error.
func readCache(path, principal string) (t ticket, owner string, err error) {
	if kind := cacheType.FindString(path); kind != "" {
		return t, "", fmt.Errorf("ticket caches of type %s are not supported; use kinit -c FILE:path", strings.TrimSuffix(kind, ":"))
	}
	data, err := textfile.ReadRaw(path)
	if err != nil {
		return t, "", fmt.Errorf("ticket cache: %w", err)
	}
	var cache credentials.CCache
	if guarded(func() error { return cache.Unmarshal(slices.Clip(data)) }) != nil {
		return t, "", fmt.Errorf("%s is not a ticket cache, or is corrupt", path)
	}
	owner = fullName(cache.GetClientPrincipalName(), cache.GetClientRealm())
	if principal != "" && owner != principal {
		return t, owner, fmt.Errorf("ticket cache %s belongs to %s, not to %s", path, owner, principal)
	}
	if c, ok := cache.GetEntry(grantingService(cache.GetClientRealm())); ok {
		t = ticket{key: c.Key, end: c.EndTime, renewUntil: c.RenewTill}
		if t.valid() && guarded(func() error { return t.sealed.Unmarshal(c.Ticket) }) == nil {
			return t, owner, nil
		}
	}
	return ticket{}, "", fmt.Errorf("ticket cache %s has no valid ticket; run kinit", path)
}
