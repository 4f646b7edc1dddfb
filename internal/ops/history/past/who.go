// SPDX-License-Identifier: Apache-2.0

package past

import (
	"errors"
	"net"
	"regexp"
	"slices"
	"strings"

	"paddock/internal/data/session"
)

// Who selects the authors of changes. The values of one list are alternatives, and each list that is not empty
// must match.
type Who struct {
	Sessions  []int64
	Users     []string // with or without the scheme, as in digest:alice or alice
	Addresses []string // with or without the port
}

// SetSession adds a comma-separated list of session IDs, each in hexadecimal with 0x or in decimal.
func (w *Who) SetSession(list string) error {
	for text := range strings.SplitSeq(list, ",") {
		id, err := session.ParseID(strings.TrimSpace(text))
		if err != nil {
			return err
		}
		w.Sessions = append(w.Sessions, int64(id))
	}
	return nil
}

// AddUser adds one user. It takes no list, because the name in a certificate has commas.
func (w *Who) AddUser(name string) error {
	if name == "" {
		return errors.New("want a user such as digest:alice")
	}
	w.Users = append(w.Users, name)
	return nil
}

// AddAddress adds a comma-separated list of IP addresses.
func (w *Who) AddAddress(list string) error {
	for text := range strings.SplitSeq(list, ",") {
		address := strings.TrimSpace(text)
		if ip, _ := splitAddress(address); ip == nil {
			return errors.New("want an IP address such as 10.0.0.7")
		}
		w.Addresses = append(w.Addresses, address)
	}
	return nil
}

// IsAnyone reports whether w selects all authors.
func (w *Who) IsAnyone() bool { return len(w.Sessions) == 0 && !w.NamesClients() }

// NamesClients reports whether w needs more than the ID of a session.
func (w *Who) NamesClients() bool { return len(w.Users)+len(w.Addresses) > 0 }

// HasSession reports whether w selects a session, if its user and address match.
func (w *Who) HasSession(id int64) bool {
	return len(w.Sessions) == 0 || slices.Contains(w.Sessions, id)
}

// HasClient reports whether w selects the user and the address of a.
func (w *Who) HasClient(a Author) bool {
	return (len(w.Users) == 0 || slices.ContainsFunc(w.Users, a.IsUser)) &&
		(len(w.Addresses) == 0 || slices.ContainsFunc(w.Addresses, a.IsAt))
}

// nextUser finds the commas that separate users, and not those within the name in a certificate.
// Each user begins with its scheme, except for the mark of a superuser.
var nextUser = regexp.MustCompile(`,([A-Za-z][\w.-]*:|super(,|$))`)

// IsUser reports whether name, with or without its scheme, is one of a's users.
func (a Author) IsUser(name string) bool {
	for rest := a.User; rest != ""; {
		user := rest
		rest = ""
		if at := nextUser.FindStringIndex(user); at != nil {
			user, rest = user[:at[0]], user[at[0]+1:]
		}
		if _, bare, _ := strings.Cut(user, ":"); name == user || name == bare {
			return true
		}
	}
	return false
}

// IsAt reports whether address, with or without a port, is one of a's addresses.
func (a Author) IsAt(address string) bool {
	wantIP, wantPort := splitAddress(address)
	for own := range strings.SplitSeq(a.Address, ",") {
		ip, port := splitAddress(own)
		if ip != nil && ip.Equal(wantIP) && (wantPort == "" || wantPort == port) {
			return true
		}
	}
	return false
}

// Hosts returns a's addresses without their ports, which differ for each connection.
func (a Author) Hosts() string {
	var hosts []string
	for own := range strings.SplitSeq(a.Address, ",") {
		if ip, _ := splitAddress(own); ip != nil && !slices.Contains(hosts, ip.String()) {
			hosts = append(hosts, ip.String())
		}
	}
	return strings.Join(hosts, ",")
}

// splitAddress returns a nil IP if address has none.
func splitAddress(address string) (ip net.IP, port string) {
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		host = strings.Trim(address, "[]")
	}
	host, _, _ = strings.Cut(host, "%")
	return net.ParseIP(host), port
}
