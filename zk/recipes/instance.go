// SPDX-License-Identifier: Apache-2.0

package recipes

import (
	"cmp"
	"encoding/json"
	"net"
	"regexp"
	"strconv"
	"strings"
	"time"
)

// An Instance describes one endpoint of a service. It is compatible with Curator's
// ServiceInstance.
type Instance struct {
	Name       string // the name of the service
	ID         string // unique within the service
	Address    string
	Port       int             // 0 if there is none
	SSLPort    int             // 0 if there is none
	Payload    json.RawMessage // application data; for Curator, an object must name its Java class in "@class"
	URISpec    string          // a template such as "{scheme}://{address}:{port}/api"
	Registered time.Time
	Disabled   bool // if true, Provider.Pick skips the instance
}

// HostPort returns Address and Port in the form that net.Dial takes. If there is no
// Port, it uses SSLPort. Without an Address it returns "", because net.Dial would take
// an empty host for the local machine.
func (in Instance) HostPort() string {
	if in.Address == "" {
		return ""
	}
	return net.JoinHostPort(in.Address, strconv.Itoa(cmp.Or(in.Port, in.SSLPort)))
}

// instanceJSON is the data of an instance's znode, with the members in Curator's order.
type instanceJSON struct {
	Name       string          `json:"name"`
	ID         string          `json:"id"`
	Address    *string         `json:"address"`
	Port       *int            `json:"port"`
	SSLPort    *int            `json:"sslPort"`
	Payload    json.RawMessage `json:"payload"`
	Registered int64           `json:"registrationTimeUTC"`
	Type       string          `json:"serviceType"`
	URISpec    *uriSpecJSON    `json:"uriSpec"`
	Enabled    *bool           `json:"enabled,omitempty"` // old versions of Curator do not know it
}

type uriSpecJSON struct {
	Parts []uriPartJSON `json:"parts"`
}

type uriPartJSON struct {
	Value    string `json:"value"`
	Variable bool   `json:"variable"`
}

// The values of serviceType that this package writes.
const (
	dynamicService   = "DYNAMIC"
	permanentService = "PERMANENT"
)

// uriPart matches a variable, or text up to the next brace.
var uriPart = regexp.MustCompile(`\{([^{}]+)\}|\{?[^{]+|\{`)

func encodeInstance(in Instance, serviceType string) ([]byte, error) {
	j := instanceJSON{
		Name: in.Name, ID: in.ID, Address: nullIfZero(in.Address), Port: nullIfZero(in.Port), SSLPort: nullIfZero(in.SSLPort),
		Payload: in.Payload, Registered: in.Registered.UnixMilli(), Type: serviceType,
	}
	if in.Disabled {
		j.Enabled = new(false)
	}
	if in.URISpec != "" {
		j.URISpec = &uriSpecJSON{}
		for _, m := range uriPart.FindAllStringSubmatch(in.URISpec, -1) {
			j.URISpec.Parts = append(j.URISpec.Parts, uriPartJSON{cmp.Or(m[1], m[0]), m[1] != ""})
		}
	}
	return json.Marshal(j)
}

func decodeInstance(data []byte) (Instance, bool) {
	var j instanceJSON
	if json.Unmarshal(data, &j) != nil || j.ID == "" {
		return Instance{}, false
	}
	if string(j.Payload) == "null" {
		j.Payload = nil
	}
	var spec strings.Builder
	for _, part := range zeroIfNull(j.URISpec).Parts {
		if part.Variable {
			part.Value = "{" + part.Value + "}"
		}
		spec.WriteString(part.Value)
	}
	return Instance{
		Name: j.Name, ID: j.ID, Address: zeroIfNull(j.Address), Port: zeroIfNull(j.Port), SSLPort: zeroIfNull(j.SSLPort),
		Payload: j.Payload, URISpec: spec.String(), Registered: time.UnixMilli(j.Registered),
		Disabled: j.Enabled != nil && !*j.Enabled,
	}, true
}

func nullIfZero[T comparable](v T) *T {
	var zero T
	if v == zero {
		return nil
	}
	return &v
}

func zeroIfNull[T any](p *T) (v T) {
	if p != nil {
		v = *p
	}
	return v
}
