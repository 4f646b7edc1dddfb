// SPDX-License-Identifier: Apache-2.0

package gateway

import (
	"cmp"
	"encoding/base64"
	"encoding/xml"
	"mime"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"paddock/internal/ops/znodes/subtree"
	"paddock/internal/web/console/api"
	"paddock/zk"
)

// A request is a call below /znodes/v1.
type request struct {
	*api.Call
	form
	path   string
	client *zk.Client
}

func (g *Gateway) onZnode(serve func(request) error) func(*api.Call) error {
	return func(c *api.Call) (err error) {
		r := request{Call: c}
		if r.form, err = formOf(c, asJSON, asXML, asScript, asBytes); err != nil {
			return err
		}
		if r.client, r.path, err = g.target(c); err != nil {
			return err
		}
		return serve(r)
	}
}

// target returns the session and the znode of a call.
func (g *Gateway) target(c *api.Call) (*zk.Client, string, error) {
	path, err := c.Path()
	if err != nil {
		return nil, "", err
	}
	client, err := g.client(c)
	return client, path, err
}

type statBody struct {
	XMLName        xml.Name `json:"-" xml:"stat"`
	Path           string   `json:"path" xml:"path"`
	URI            string   `json:"uri" xml:"uri"`
	Data64         *string  `json:"data64,omitempty" xml:"data64"`
	DataUTF8       *string  `json:"dataUtf8,omitempty" xml:"dataUtf8"`
	Czxid          int64    `json:"czxid" xml:"czxid"`
	Mzxid          int64    `json:"mzxid" xml:"mzxid"`
	Ctime          int64    `json:"ctime" xml:"ctime"`
	Mtime          int64    `json:"mtime" xml:"mtime"`
	Version        int32    `json:"version" xml:"version"`
	Cversion       int32    `json:"cversion" xml:"cversion"`
	Aversion       int32    `json:"aversion" xml:"aversion"`
	EphemeralOwner int64    `json:"ephemeralOwner" xml:"ephemeralOwner"`
	DataLength     int32    `json:"dataLength" xml:"dataLength"`
	NumChildren    int32    `json:"numChildren" xml:"numChildren"`
	Pzxid          int64    `json:"pzxid" xml:"pzxid"`
}

func (r request) sendStat(s zk.Stat, data []byte) error {
	body := statBody{
		Path: r.path, URI: uri(r.Call), Czxid: int64(s.Czxid), Mzxid: int64(s.Mzxid), Ctime: s.Ctime, Mtime: s.Mtime,
		Version: s.Version, Cversion: s.Cversion, Aversion: s.Aversion, EphemeralOwner: int64(s.EphemeralOwner),
		DataLength: s.DataLength, NumChildren: s.NumChildren, Pzxid: int64(s.Pzxid),
	}
	switch {
	case data == nil:
	case r.Query("dataformat") == "utf8":
		body.DataUTF8 = new(string(data))
	default:
		body.Data64 = new(base64.StdEncoding.EncodeToString(data))
	}
	return r.send(r.Call, http.StatusOK, body)
}

func get(r request) error {
	switch {
	case r.R.Method == http.MethodHead:
		return exists(r)
	case r.Query("view") == "children" && r.media != asBytes:
		return children(r)
	}
	data, stat, err := r.client.Get(r.Context(), r.path)
	switch {
	case err != nil:
		return err
	case r.media != asBytes:
		return r.sendStat(stat, data)
	case data == nil:
		return r.Reply(http.StatusNoContent, nil)
	}
	r.Send(http.StatusOK, asBytes, data)
	return nil
}

func exists(r request) error {
	_, found, err := r.client.Exists(r.Context(), r.path)
	switch {
	case err != nil:
		return err
	case !found:
		return zk.ErrNoNode
	case r.media == asBytes || r.R.Header.Get("Accept") == "":
		return r.Reply(http.StatusNoContent, nil)
	}
	r.Send(http.StatusOK, r.media, nil)
	return nil
}

type childBody struct {
	XMLName  xml.Name `json:"-" xml:"child"`
	Path     string   `json:"path" xml:"path"`
	URI      string   `json:"uri" xml:"uri"`
	Template string   `json:"child_uri_template" xml:"child_uri_template"`
	Children []string `json:"children,omitempty" xml:"children>child"`
}

func children(r request) error {
	names, err := r.client.Children(r.Context(), r.path)
	if err != nil {
		return err
	}
	slices.Sort(names)
	own := uri(r.Call)
	return r.send(r.Call, http.StatusOK, childBody{Path: r.path, URI: own, Template: strings.TrimSuffix(own, "/") + "/{child}", Children: names})
}

func set(r request) error {
	version, err := r.version()
	if err != nil {
		return err
	}
	data, err := r.data()
	if err != nil {
		return err
	}
	stat, err := r.client.Set(r.Context(), r.path, data, version)
	switch {
	case err != nil:
		return err
	case r.media == asBytes:
		return r.Reply(http.StatusNoContent, nil)
	}
	return r.sendStat(stat, nil)
}

type pathBody struct {
	XMLName xml.Name `json:"-" xml:"path"`
	Path    string   `json:"path" xml:"path"`
	URI     string   `json:"uri" xml:"uri"` // the parent's
}

func create(r request) error {
	path := subtree.Join(r.path, r.Query("name"))
	ephemeral, err1 := r.Bool("ephemeral")
	sequence, err2 := r.Bool("sequence")
	flags, err3 := createFlags(r.Call, ephemeral, sequence)
	switch op := cmp.Or(r.Query("op"), "create"); {
	case op != "create":
		return api.BadRequest("%s bad operation %s", path, op)
	case cmp.Or(err1, err2, err3) != nil:
		return cmp.Or(err1, err2, err3)
	case !r.R.URL.Query().Has("name") || r.Query("name") == "" && !sequence:
		return api.BadRequest("%s needs the name of the new child", r.path)
	}
	data, err := r.data()
	if err != nil {
		return err
	}
	if path, err = r.client.Create(r.Context(), path, data, zk.OpenACL, flags); err != nil {
		return err
	}
	r.W.Header().Set("Location", root(r.Call)+"/znodes/v1"+(&url.URL{Path: path}).EscapedPath())
	if r.media == asBytes {
		r.Send(http.StatusCreated, asBytes, []byte(path))
		return nil
	}
	return r.send(r.Call, http.StatusCreated, pathBody{Path: path, URI: uri(r.Call)})
}

func createFlags(c *api.Call, ephemeral, sequence bool) (flags zk.CreateFlags, err error) {
	if sequence {
		flags |= zk.Sequential
	}
	if ephemeral {
		flags |= zk.Ephemeral
		if len(c.Credentials) > 0 && c.Query("session") == "" { // the pool closes that session when it is idle
			err = api.BadRequest("a request with credentials needs an explicit session to create an ephemeral znode: " +
				"create one at /sessions/v1, and pass it as the session parameter")
		}
	}
	return flags, err
}

func (r request) version() (int32, error) {
	if !r.R.URL.Query().Has("version") {
		return zk.AnyVersion, nil
	}
	n, err := strconv.ParseInt(r.Query("version"), 10, 32)
	if err != nil {
		return 0, api.BadRequest("%s bad version %s", r.path, r.Query("version"))
	}
	return int32(n), nil
}

// curlDefault is the type that curl -d gives to any body.
const curlDefault = "application/x-www-form-urlencoded"

// data returns the body as it is, or nil with null=true.
func (r request) data() ([]byte, error) {
	header := r.R.Header.Get("Content-Type")
	kind, _, _ := mime.ParseMediaType(header)
	if header != "" && kind != asBytes && kind != curlDefault {
		return nil, api.Errorf(http.StatusUnsupportedMediaType, "BadRequest", "the body must have the Content-Type %s, or none", asBytes)
	}
	if null, err := r.Bool("null"); null || err != nil {
		return nil, err
	}
	return r.Body()
}
