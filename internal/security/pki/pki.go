// SPDX-License-Identifier: Apache-2.0

// Package pki issues certificates from two CAs in a directory: one for servers and one for clients, so that a client
// cannot join the ensemble. It validates a whole request before it writes anything. Only a renewal replaces a file,
// and nothing replaces a CA.
package pki

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"paddock/internal/sys/userdir"
)

// A Role selects the CA that signs a certificate, and what the certificate is valid for.
type Role string

const (
	Server Role = "server"
	Client Role = "client"

	caYears       = 10
	clockSkew     = time.Hour // certificates are backdated for hosts whose clocks are behind
	maxCommonName = 64        // RFC 5280, appendix A.1
)

// Neither kind of name needs escaping in a path, a subject or an ACL.
var (
	clientName = regexp.MustCompile(`^\w[\w.@-]*$`)
	hostname   = regexp.MustCompile(`^\w([\w-]{0,61}\w)?(\.\w([\w-]{0,61}\w)?)*$`)
)

// A Request asks for one key store per subject.
type Request struct {
	Role     Role
	Dir      string
	Subjects []string // HOST[,NAME_OR_IP...] for servers, and NAME for clients; a renewal may have none, for all
	ValidFor time.Duration
	Renew    bool
}

// A File is a key store, or a CA's certificate or key.
type File struct {
	Path    string
	Use     string // what it is and where it belongs, for the operator
	Expires time.Time
	data    []byte
	mode    os.FileMode

	replaces string // in a renewal: Path, or the target of that link
}

// Issue writes the key stores, and both CAs if there is none. It returns the files that it wrote, even with an error.
func Issue(r Request, now time.Time) ([]File, error) {
	ca, files, err := r.authority(now)
	if err != nil {
		return nil, fmt.Errorf("--dir must have the %s CA's certificate and its key: %w", r.Role, err)
	}
	if len(files) > 0 && strings.HasPrefix(r.Dir, "~") { // the shell does not expand --dir=~/pki
		return nil, fmt.Errorf("--dir %s would put new CAs into a directory named ~: write $HOME instead", r.Dir)
	}
	if r.ValidFor <= 0 {
		return nil, errors.New("--valid-for must be positive")
	}
	if now.Add(r.ValidFor).After(ca.Leaf.NotAfter) {
		return nil, fmt.Errorf("the CA is valid only until %v: pass a shorter --valid-for, or replace the CAs",
			ca.Leaf.NotAfter)
	}
	if r.Renew && len(r.Subjects) == 0 {
		r.Subjects, err = r.issued()
		if err != nil {
			return nil, err
		}
	}
	for _, subject := range r.Subjects {
		store, err := r.keyStore(subject, &ca, now)
		if err != nil {
			return nil, err
		}
		// Some file systems ignore case.
		if slices.ContainsFunc(files, func(f File) bool { return strings.EqualFold(f.Path, store.Path) }) {
			return nil, fmt.Errorf("%s is requested twice", store.Path)
		}
		files = append(files, store)
	}
	if err := userdir.MkdirAll(r.Dir, 0o700); err != nil {
		return nil, fmt.Errorf("cannot use %q as a directory: %w", r.Dir, err)
	}
	for i, f := range files {
		if err := f.write(); err != nil {
			return files[:i], err
		}
	}
	return files, nil
}

// authority returns the CA that signs the request. If it is new, files has both CAs, which are not yet written.
func (r Request) authority(now time.Time) (ca tls.Certificate, files []File, err error) {
	if r.Renew || r.exists("server-ca.pem", "server-ca.key", "client-ca.pem", "client-ca.key") {
		base := filepath.Join(r.Dir, string(r.Role))
		ca, err = loadKeyPair(base+"-ca.pem", base+"-ca.key")
		if err == nil && !ca.Leaf.IsCA {
			err = fmt.Errorf("%s-ca.pem is not a CA certificate", base)
		}
		return ca, nil, err
	}
	expires := now.AddDate(caYears, 0, 0)
	trustedBy := map[Role]string{Server: "every server and client", Client: "every server"}
	for _, role := range []Role{Server, Client} {
		template := &x509.Certificate{IsCA: true, MaxPathLenZero: true, KeyUsage: x509.KeyUsageCertSign, NotAfter: expires}
		// The suffix distinguishes a CA from its replacement while a trust store has both.
		template.Subject.CommonName = fmt.Sprintf("paddock %s CA %.8s", role, rand.Text())
		cert, key, err := sign(template, nil, now)
		if err == nil && role == r.Role {
			ca, err = tls.X509KeyPair(cert, key)
		}
		if err != nil {
			return ca, nil, err
		}
		base := filepath.Join(r.Dir, string(role))
		files = append(files,
			File{base + "-ca.key", "new CA key: keep it off the servers", expires, key, 0o600, ""},
			File{base + "-ca.pem", "new CA: copy it to " + trustedBy[role], expires, cert, 0o644, ""})
	}
	return ca, files, nil
}

// exists reports whether the directory has any of these files.
func (r Request) exists(names ...string) bool {
	return slices.ContainsFunc(names, func(name string) bool {
		_, err := os.Lstat(filepath.Join(r.Dir, name))
		return err == nil
	})
}

func (r Request) keyStore(subject string, ca *tls.Certificate, now time.Time) (File, error) {
	template, err := r.Role.template(subject)
	if err != nil {
		return File{}, err
	}
	name := template.Subject.CommonName
	file := strings.ReplaceAll(name, ":", "_") + ".pem" // Windows allows no colon
	path := filepath.Join(r.Dir, file)
	var replaces string
	switch {
	case r.Renew && subject != name:
		return File{}, fmt.Errorf("--renew keeps the names: pass only %s, or remove %s and omit --renew", name, path)
	case r.Renew:
		old, err := loadKeyPair(path, path)
		if err != nil {
			return File{}, fmt.Errorf("cannot renew %s: %w", path, err)
		}
		if old.Leaf.CheckSignatureFrom(ca.Leaf) != nil {
			return File{}, fmt.Errorf("cannot renew %s: it was not issued by the %s CA in --dir", path, r.Role)
		}
		replaces, err = followLink(path)
		if err != nil {
			return File{}, fmt.Errorf("cannot renew %s: %w", path, err)
		}
		template.Subject, template.DNSNames, template.IPAddresses = old.Leaf.Subject, old.Leaf.DNSNames, old.Leaf.IPAddresses
	case r.exists(file):
		return File{}, fmt.Errorf("%s already exists: pass --renew to replace it", path)
	}
	template.NotAfter = now.Add(r.ValidFor)
	cert, key, err := sign(template, ca, now)
	holder := map[Role]string{
		Server: template.Subject.CommonName, Client: "the client x509:" + template.Subject.String(),
	}[r.Role]
	use := "key store: copy it only to " + holder
	return File{path, use, template.NotAfter, append(key, cert...), 0o600, replaces}, err
}

// template returns a certificate with the subject's names and the role's key usages.
func (role Role) template(subject string) (*x509.Certificate, error) {
	names := strings.Split(subject, ",")
	switch {
	case role == Client && !clientName.MatchString(subject):
		return nil, fmt.Errorf("invalid client name %q: use a letter or digit, followed by those or _ . @ -", subject)
	case role == Server && strings.HasPrefix(subject, "*."):
		return nil, fmt.Errorf("the first name cannot be a wildcard, so put a short name first, as in zk1,%s", subject)
	case role == Server && len(names[0]) > maxCommonName:
		return nil, fmt.Errorf("%q is too long, so put a short name first, as in zk1,%s", names[0], subject)
	case len(names[0]) > maxCommonName:
		return nil, fmt.Errorf("%q is too long: a certificate's first name is limited to %d bytes", names[0], maxCommonName)
	case strings.EqualFold(names[0], "server-ca"), strings.EqualFold(names[0], "client-ca"):
		return nil, fmt.Errorf("the name %q is reserved for a CA", names[0])
	}
	cert := &x509.Certificate{KeyUsage: x509.KeyUsageDigitalSignature}
	cert.Subject.CommonName = names[0]
	cert.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth} // a server is a client of its peers
	if role == Client {
		return cert, nil
	}
	cert.ExtKeyUsage = append(cert.ExtKeyUsage, x509.ExtKeyUsageServerAuth)
	for _, name := range names {
		ip := net.ParseIP(name)
		domain := strings.TrimPrefix(name, "*.")
		numeric := strings.Trim(domain, "0123456789.") == "" // a mistyped address is not a hostname
		switch {
		case ip != nil && !ip.IsUnspecified():
			cert.IPAddresses = append(cert.IPAddresses, ip)
		case hostname.MatchString(domain) && !numeric:
			cert.DNSNames = append(cert.DNSNames, name)
		default:
			return nil, fmt.Errorf("invalid hostname or IP address %q", name)
		}
	}
	return cert, nil
}

// sign generates a key and its certificate, in PEM. Without a CA, the certificate is self-signed.
func sign(template *x509.Certificate, ca *tls.Certificate, now time.Time) (certPEM, keyPEM []byte, err error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, nil, err
	}
	if ca == nil {
		ca = &tls.Certificate{Leaf: template, PrivateKey: key}
	}
	template.NotBefore = now.Add(-clockSkew)
	template.BasicConstraintsValid = true
	certDER, err := x509.CreateCertificate(rand.Reader, template, ca.Leaf, key.Public(), ca.PrivateKey)
	if err != nil {
		return nil, nil, err
	}
	keyDER, err := x509.MarshalPKCS8PrivateKey(key) // Apache ZooKeeper reads no other encoding
	certPEM = pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certDER})
	keyPEM = pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: keyDER})
	return certPEM, keyPEM, err
}
