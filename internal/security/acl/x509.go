// SPDX-License-Identifier: Apache-2.0

package acl

import (
	"crypto/x509"
	"encoding/asn1"
	"encoding/binary"
	"encoding/hex"
	"net"
	"regexp"
	"slices"
	"strings"
	"unicode/utf16"

	"paddock/jute"
)

// SANRule takes a client's identity from a subject alternative name of its certificate.
// If not exactly one name matches, or nothing is extracted, the subject is the identity.
type SANRule struct {
	Type    int            // as in RFC 5280: 1 is email, 2 DNS, 6 URI, 7 IP
	Match   *regexp.Regexp // chooses the name
	Extract *regexp.Regexp // finds the identity in it
	Group   int            // of Extract
}

// WithCertificate returns has and the ids that a verified client certificate adds.
func (a *Authority) WithCertificate(cert *x509.Certificate, has []ID) []ID {
	id, ok := a.opt.X509SAN.identity(cert)
	if !ok {
		id, ok = subjectName(cert.RawSubject)
	}
	if !ok {
		return has
	}
	return a.WithX509(jute.Normalize([]byte(id)), has)
}

func (r *SANRule) identity(cert *x509.Certificate) (id string, ok bool) {
	if r == nil {
		return "", false
	}
	names := slices.DeleteFunc(alternativeNames(cert, r.Type), func(name string) bool { return !r.Match.MatchString(name) })
	if len(names) != 1 {
		return "", false
	}
	if groups := r.Extract.FindStringSubmatch(names[0]); r.Group < len(groups) {
		id = groups[r.Group]
	}
	return id, id != ""
}

func alternativeNames(cert *x509.Certificate, kind int) (names []string) {
	switch kind {
	case 1:
		names = slices.Clone(cert.EmailAddresses)
	case 2:
		names = slices.Clone(cert.DNSNames)
	case 6:
		for _, uri := range cert.URIs {
			names = append(names, uri.String())
		}
	case 7:
		for _, ip := range cert.IPAddresses {
			names = append(names, PeerIP(&net.TCPAddr{IP: ip}))
		}
	}
	return names
}

type attribute struct {
	Type  asn1.ObjectIdentifier
	Value asn1.RawValue
}

// attributeSET is one part of a name. Package asn1 reads the suffix.
type attributeSET []attribute

// subjectName formats a name as Java does for RFC 2253. Stored ACLs are compared with
// it as text, and pkix.Name.String differs in order, keywords and escapes.
func subjectName(der []byte) (name string, ok bool) {
	var sets []attributeSET
	if _, err := asn1.Unmarshal(der, &sets); err != nil {
		return "", false
	}
	var parts []string
	for _, set := range slices.Backward(sets) {
		var texts []string
		for _, a := range set {
			texts = append(texts, a.String())
		}
		parts = append(parts, strings.Join(texts, "+"))
	}
	return strings.Join(parts, ","), true
}

var rfc2253Keywords = map[string]string{
	"2.5.4.3": "CN", "2.5.4.6": "C", "2.5.4.7": "L", "2.5.4.8": "ST", "2.5.4.9": "STREET", "2.5.4.10": "O", "2.5.4.11": "OU",
	"0.9.2342.19200300.100.1.1": "UID", "0.9.2342.19200300.100.1.25": "DC",
}

func (a attribute) String() string {
	name := a.Type.String()
	if keyword, ok := rfc2253Keywords[name]; ok {
		if text, ok := attributeText(a.Value); ok {
			return keyword + "=" + escapeAttribute(text)
		}
		name = keyword
	}
	return name + "=#" + hex.EncodeToString(a.Value.FullBytes)
}

func attributeText(v asn1.RawValue) (text string, ok bool) {
	var units []uint16
	switch v.FullBytes[0] {
	case asn1.TagUTF8String, asn1.TagPrintableString, asn1.TagIA5String:
		return string(v.Bytes), true
	case asn1.TagT61String: // Latin-1 in practice
		for _, b := range v.Bytes {
			units = append(units, uint16(b))
		}
	case asn1.TagBMPString:
		for b := v.Bytes; len(b) >= 2; b = b[2:] {
			units = append(units, binary.BigEndian.Uint16(b))
		}
	default:
		return "", false
	}
	return string(utf16.Decode(units)), true
}

func escapeAttribute(s string) string {
	const blanks = " \r"
	from, to := len(s)-len(strings.TrimLeft(s, blanks)), len(strings.TrimRight(s, blanks))
	var out []byte
	for i, c := range []byte(s) {
		switch {
		case c == 0:
			out = append(out, `\00`...)
		case i < from || i >= to || strings.IndexByte(`,=+<>#;"\`, c) >= 0:
			out = append(out, '\\', c)
		default:
			out = append(out, c)
		}
	}
	return string(out)
}
