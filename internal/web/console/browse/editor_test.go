// SPDX-License-Identifier: Apache-2.0

package browse_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"paddock/internal/test/consoletest"
	"paddock/zk"
)

func TestOrderOfChildren(t *testing.T) {
	consoletest.OnAnyServer(t, func(t *testing.T) {
		s := newSite(t)
		s.Create("/p", "", "/p/10", "a", "/p/2", "x =\n  1", "/p/1", zipped("packed"), "/p/9", "secret", "/p/2/x", "")
		s.Lock("/p/9")
		then := s.Set("/p/10", "bb")
		const route = "/api/v1/children?path=/p"
		for query, want := range map[string]string{
			"":                                "1 10 2 9",
			"&order=natural":                  "1 2 9 10",
			"&order=natural&at=" + then:       "1 2 9 10",
			"&order=natural&limit=2&around=9": "9 10",
			"&order=natural&descending=true&offset=1&limit=2": "9 2",
			"&order=natural&descending=true&offset=7":         "",
			"&order=changed&descending=true&limit=3":          "10 1 2",
			"&order=size&offset=1":                            "10 2 1",
			"&order=children&filter=1":                        "1 10",
		} {
			var page struct{ Children []struct{ Name string } }
			s.Get(route + query).Want(http.StatusOK).Into(&page)
			var names []string
			for _, c := range page.Children {
				names = append(names, c.Name)
			}
			if got := strings.Join(names, " "); got != want {
				t.Errorf("%s: got %q, want %q", query, got, want)
			}
		}
		s.Get(route+"&details=true").Want(http.StatusOK, `"changed":"2`, `"excerpt":"x = 1"`, `"excerpt":"packed"`,
			`"readable":false,"numChildren":0,"dataLength":0,"ephemeral":false}`)
		s.Get(route + "&order=age").Want(http.StatusBadRequest)
		s.Get(route + "&order=size&around=2").Want(http.StatusBadRequest)
	})
}

func TestOrderOfManyChildren(t *testing.T) {
	consoletest.OnAnyServer(t, func(t *testing.T) {
		s := newSite(t)
		s.Create("/p", "")
		var ops []zk.Op
		for i := range 5000 { // so many that the console keeps their list
			ops = append(ops, zk.CreateOp(fmt.Sprint("/p/", i), nil, zk.OpenACL, 0))
		}
		s.Must(s.ZK.Multi(t.Context(), ops...))
		const route = "/api/v1/children?path=/p&limit=1&offset=2"
		s.Get(route+"&order=natural&descending=true").Want(http.StatusOK, `"name":"4997"`)
		s.Get(route+"&order=natural").Want(http.StatusOK, `"name":"2"`)
		s.Get(route).Want(http.StatusOK, `"name":"10"`)
		s.Get(route+"&order=changed").Want(http.StatusConflict, "Filter the children")
		s.Get(route+"&order=changed&filter=499").Want(http.StatusOK, `"name":"2499"`)
	})
}

func TestDeleteSeveral(t *testing.T) {
	consoletest.OnAnyServer(t, func(t *testing.T) {
		s := newSite(t)
		s.Create("/a", "", "/a/x", "", "/ab", "", "/c", "stays")
		const route = "/api/v1/delete"
		for _, paths := range [][]string{{}, {"/a", "/a"}, {"/a/x", "/ab", "/a"}, {"/a", "/"}} {
			s.Do("POST", route, object{"paths": paths}).Want(http.StatusBadRequest)
		}
		s.Do("POST", route, object{"path": "/c", "paths": []string{"/a"}}).Want(http.StatusBadRequest)
		s.Do("POST", route, object{"paths": []string{"/a", "/none"}}).Want(http.StatusNotFound)
		s.want("/a/x", "")
		body := preview(s.ann, route, object{"paths": []string{"/a", "/ab"}}, "3 znodes to delete")
		s.ann.Do("POST", route, body).Want(http.StatusOK)
		s.want("/a", missing)
		s.want("/ab", missing)
		s.want("/c", "stays")
	})
}

func TestSaveIndented(t *testing.T) {
	consoletest.OnAnyServer(t, func(t *testing.T) {
		s := newSite(t)
		czxid := s.Create("/a", `{"b":1.0,"a":2}`)
		s.Get("/api/v1/znode?path=/a&indent=true").Want(http.StatusOK, `"indented":"{\n  \"b\": 1.0,\n  \"a\": 2\n}"`)
		body := object{"path": "/a", "cZxid": czxid, "dataVersion": 0, "indented": true, "text": "{\n  \"b\": 1.0,\n  \"a\": 3\n}"}
		invalid := object{"path": "/a", "cZxid": czxid, "dataVersion": 0, "indented": true, "text": "{\n", "dryRun": true}
		s.Do("PUT", "/api/v1/znode", invalid).Want(http.StatusOK, "not valid JSON", "stored as typed")
		s.Do("PUT", "/api/v1/znode", body).Want(http.StatusOK, `"new":3`, `{"kind":"changed","text":"3"}`)
		s.want("/a", `{"b":1.0,"a":3}`)
		route := "/api/v1/history/diff?path=/a&zxid=" + s.Set("/a", `{"b":1.0,"a":4}`)
		s.Get(route).Want(http.StatusOK, `"kind":"added","new":1`, `{"kind":"changed","text":"4"}`)
		s.Get(route+"&indent=true").Want(http.StatusOK, `"kind":"added","new":3`)
	})
}

func TestMerge(t *testing.T) {
	consoletest.OnAnyServer(t, func(t *testing.T) {
		s := newSite(t)
		s.Do("POST", "/api/v1/merge/text", object{"base": "a\nb", "mine": "A\nb", "theirs": "a\nB"}).
			Want(http.StatusOK, `{"sections":[{"items":["A"]},{"items":["B"]}],`, `{"kind":"added","new":2,"text":"B"}`)
		user := func(id, perms string) object { return object{"scheme": "sasl", "id": id, "perms": perms} }
		s.Do("POST", "/api/v1/merge/acl", object{
			"base":   []object{user("revoked", "r"), user("both", "r")},
			"mine":   []object{user("revoked", "r"), user("both", "wr"), user("mine", "r")},
			"theirs": []object{user("theirs", "r")},
		}).Want(http.StatusOK, `{"sections":[{"items":[{"id":"theirs","perms":"r","scheme":"sasl"}]},{"items":[]},{"items":[],"conflict":{`,
			`"mine":[{"id":"both","perms":"rw","scheme":"sasl"}],"theirs":[]}},{"items":[{"id":"mine"`)
	})
}

func TestMergeByMembers(t *testing.T) {
	consoletest.OnAnyServer(t, func(t *testing.T) {
		s := newSite(t)
		const route = "/api/v1/merge/text"
		body := object{"base": "[1]", "mine": "[1,2]", "theirs": "[1,3]", "byMembers": true}
		s.Do("POST", route, body).Want(http.StatusOK, `"mine":["2"],"theirs":["3"],"member":"[1]","canKeepBoth":true`)
		body["choices"] = []string{"both"}
		s.Do("POST", route, body).Want(http.StatusOK, `"text":"[1,3,2]"`)
		body["mine"] = "[1,"
		s.Do("POST", route, body).Want(http.StatusOK, `{"sections":[{"items":[],"conflict"`)
	})
}

func TestEveryWriteOfTheEditorIsChecked(t *testing.T) {
	consoletest.OnAnyServer(t, func(t *testing.T) {
		s := newSite(t)
		const route, good, bad = "/api/v1/znode", "a:\n  b: 1\n", "a:\n\tb: 1\n"
		const warning = "not valid YAML. Line 2 has a tab"
		s.Do("POST", route, object{"path": "/a", "text": bad, "dryRun": true}).Want(http.StatusOK, warning)
		s.want("/a", missing)
		broken := s.Create("/a", bad)
		s.Set("/a", good)
		save := object{"path": "/a", "cZxid": broken, "dataVersion": 1, "text": bad, "view": object{"format": "text"}, "dryRun": true}
		s.Do("PUT", route, save).Want(http.StatusOK, warning)
		s.Do("POST", "/api/v1/history/restore", object{"path": "/a", "at": broken, "dryRun": true}).Want(http.StatusOK, warning)
	})
}

func TestSaveGuessesNoCharacterSet(t *testing.T) {
	consoletest.OnAnyServer(t, func(t *testing.T) {
		s := newSite(t)
		body := object{"path": "/n", "cZxid": s.Create("/n", "M\xfcller"), "dataVersion": 0, "text": "Jürgen"}
		s.Do("PUT", "/api/v1/znode", body).Want(http.StatusBadRequest, "name the charset")
		digits := object{"path": "/n", "cZxid": body["cZxid"], "dataVersion": 0, "text": "8080"} // text, or hex?
		s.Do("PUT", "/api/v1/znode", digits).Want(http.StatusBadRequest, "name the charset")
		body["view"] = object{"format": "text"}
		s.Do("PUT", "/api/v1/znode", body).Want(http.StatusBadRequest, "name the charset")
		body["view"] = object{"charset": "iso-8859-1"}
		s.Do("PUT", "/api/v1/znode", body).Want(http.StatusOK)
		s.want("/n", "J\xfcrgen")
	})
}
