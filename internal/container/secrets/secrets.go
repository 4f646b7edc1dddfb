// SPDX-License-Identifier: Apache-2.0

// Package secrets makes up passwords and certificates, and keeps them in Secrets of Kubernetes. A chart that is rendered
// without a cluster cannot do that, since it would make others at each render. What a Secret has already is never replaced.
package secrets

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"unicode"

	"paddock/internal/container/kube"
)

// Wanted describes a Secret with either a certificate or passwords.
type Wanted struct {
	Name  string
	Hosts []string // of the certificate

	Key   string   // gets one password, or one for each of Users, with commas
	Users []string // the key "users" remembers their order

	// OwnKey gets the password of OwnUser, who is among Users or empty. OwnPassword is that password if it is given.
	OwnKey, OwnUser, OwnPassword string
}

// secret has the fields of Kubernetes' object.
type secret struct {
	Metadata struct {
		Name            string `json:"name"`
		ResourceVersion string `json:"resourceVersion,omitempty"` // makes a patch fail after another's change
	} `json:"metadata"`
	Type string            `json:"type,omitempty"`
	Data map[string][]byte `json:"data"`
}

// Ensure creates the Secret, or adds what it lacks. It reports whether it has written anything.
func Ensure(ctx context.Context, api kube.API, w Wanted) (wrote bool, err error) {
	var s secret
	err = api.Do(ctx, http.MethodGet, kube.Secrets, w.Name, nil, &s)
	exists := err == nil
	if !exists && !errors.Is(err, kube.ErrNotFound) {
		return false, err
	}
	before := s.Data
	switch {
	case len(w.Hosts) == 0:
		s.Data, err = w.passwords(before)
	case !exists:
		s.Type = "kubernetes.io/tls"
		s.Data, err = certificate(w.Name, w.Hosts)
	}
	if err != nil || maps.EqualFunc(before, s.Data, bytes.Equal) {
		return false, err
	}
	if exists {
		return true, api.Do(ctx, http.MethodPatch, kube.Secrets, w.Name, s, nil)
	}
	s.Metadata.Name = w.Name
	return true, api.Do(ctx, http.MethodPost, kube.Secrets, "", s, nil)
}

// passwords returns the stored data with the passwords that it lacks.
func (w Wanted) passwords(stored map[string][]byte) (map[string][]byte, error) {
	data := map[string][]byte{}
	maps.Copy(data, stored)
	if len(w.Users) == 0 {
		if len(data[w.Key]) == 0 {
			data[w.Key] = []byte(rand.Text())
		}
		return data, nil
	}
	// A stored password is known only by its position. In another order, users would get each other's.
	passwords, earlier := split(stored[w.Key]), split(stored["users"])
	keepsOrder := len(earlier) <= len(w.Users) && slices.Equal(earlier, w.Users[:len(earlier)])
	if !keepsOrder || len(passwords) > len(w.Users) {
		return nil, fmt.Errorf("the Secret stores the passwords of %d users %v by position: "+
			"add new users at the end of the list. To remove or reorder users, set serverPasswords",
			len(passwords), earlier)
	}
	for _, user := range w.Users[len(passwords):] {
		password := rand.Text()
		if user == w.OwnUser && w.OwnPassword != "" {
			password = w.OwnPassword
		}
		passwords = append(passwords, password)
	}
	data["users"] = []byte(strings.Join(w.Users, ","))
	data[w.Key] = []byte(strings.Join(passwords, ","))
	data[w.OwnKey] = []byte(w.OwnPassword)
	if i := slices.Index(w.Users, w.OwnUser); i >= 0 && w.OwnPassword == "" {
		data[w.OwnKey] = []byte(passwords[i])
	}
	return data, nil
}

// split splits a list as the image's variables are split.
func split(list []byte) []string {
	return strings.FieldsFunc(string(list), func(r rune) bool { return r == ',' || r == ';' || unicode.IsSpace(r) })
}
