// SPDX-License-Identifier: Apache-2.0

package browse_test

import (
	"bytes"
	"compress/gzip"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"paddock/internal/test/consoletest"
	"paddock/internal/test/testnet"
	"paddock/zk"
	"paddock/zktest"
)

const dubbo = "dubbo%3A%2F%2F10.0.0.1%2Fa.Hello"

func zipped(text string) string {
	var b bytes.Buffer
	w := gzip.NewWriter(&b)
	w.Write([]byte(text))
	w.Close()
	return b.String()
}

func TestChildren(t *testing.T) {
	consoletest.OnAnyServer(t, func(t *testing.T) {
		s := newSite(t)
		s.Create("/p", "", "/p/e", "", "/p/b", "", "/p/a", "12", "/p/a/x", "", "/p/c", "", "/p/"+dubbo, "")
		s.Lock("/p/b")
		const route = "/api/v1/children?path=/p"
		s.Get(route+"&limit=3").Want(http.StatusOK, `{"total":5,"offset":0,"children":[`+
			`{"name":"a","label":"a","readable":true,"numChildren":1,"dataLength":2,"ephemeral":false},`+
			`{"name":"b","label":"b","readable":false,"numChildren":0,"dataLength":0,"ephemeral":false},{"name":"c"`)
		s.ann.Get(route+"&offset=1&limit=1").Want(http.StatusOK, `"name":"b","label":"b","readable":true`)
		s.Get(route+"&limit=2&around=d").Want(http.StatusOK, `"offset":2,"children":[{"name":"c"`)
		s.Get(route+"&filter=1/A.h").Want(http.StatusOK, `"total":1`, `"label":"dubbo://10.0.0.1/a.Hello"`)
		s.Get(route+"&offset=9").Want(http.StatusOK, `"children":[]`)
		for _, name := range []string{"a", "c"} { // with children, and without
			s.SetACL("/p/"+name, []zk.ACL{{Perms: zk.PermAdmin, Scheme: "world", ID: "anyone"}, {Perms: zk.PermRead, Scheme: "auth"}})
			s.Get(route).Want(http.StatusOK, `"label":"`+name+`","readable":false,"numChildren":0,"dataLength":0`)
			s.ann.Get(route).Want(http.StatusOK, `"label":"`+name+`","readable":true`)
		}
		s.Remove("/p/e")
		s.Get(route).Want(http.StatusOK, `"total":4`)
		s.Get(route + "/b").Want(http.StatusForbidden)
		s.Get(route + "/none").Want(http.StatusNotFound)
		s.Get(route + "&limit=0").Want(http.StatusBadRequest)
	})
}

func TestZnode(t *testing.T) {
	consoletest.OnAnyServer(t, func(t *testing.T) {
		s := newSite(t)
		s.Create("/a", "", "/a/b", "")
		z := s.Set("/a", zipped(`{"k":1}`))
		s.Get("/api/v1/znode?path=/a").Want(http.StatusOK, `"format":"json","charset":"utf-8","packing":"gzip"`, `{"kind":"number","text":"1"}`,
			"by transaction "+z+", to version 1", `{"name":"Children","text":"1"}`, `"acl":[{"id":"anyone","perms":"cdrwa","scheme":"world"}]`)
		s.Get("/api/v1/znode?path=/a&packing=none").Want(http.StatusOK, `"text":"1f 8b 08`)
		s.Get("/api/v1/znode?path=/a&charset=big5").Want(http.StatusBadRequest, "utf-8, gbk")
	})
}

func TestOwner(t *testing.T) {
	for words, want := range map[string]string{"*": `"address":"127.0.0.1:`, "srvr": "add cons to 4lw.commands.whitelist"} {
		t.Run(words, func(t *testing.T) {
			testnet.Bubble(t, func(t *testing.T) {
				s := consoletest.NewSite(t, false, zktest.WithSetting("4lw.commands.whitelist", words))
				s.Must(s.ZK.Create(t.Context(), "/e", nil, zk.OpenACL, zk.Ephemeral))
				s.Get("/api/v1/owner?path=/e").Want(http.StatusOK, s.ZK.SessionID().String(), want)
				s.Lock("/e")
				s.Get("/api/v1/owner?path=/e").Want(http.StatusForbidden)
				s.Get("/api/v1/owner?path=/").Want(http.StatusBadRequest)
			})
		})
	}
}

func TestCreate(t *testing.T) {
	consoletest.OnAnyServer(t, func(t *testing.T) {
		s := newSite(t)
		post := func(body object, status int, texts ...string) {
			t.Helper()
			s.Do("POST", "/api/v1/znode", body).Want(status, texts...)
		}
		post(object{"path": "/null"}, http.StatusCreated)
		post(object{"path": "/empty", "text": ""}, http.StatusCreated)
		post(object{"path": "/empty/", "text": "好", "view": object{"charset": "gbk"}, "sequential": true}, http.StatusCreated, "/empty/0000000000")
		post(object{"path": "/ann", "acl": []object{{"scheme": "digest", "id": "ann", "password": "secret", "perms": "r"}}}, http.StatusCreated)
		post(object{"path": "/null"}, http.StatusConflict)
		post(object{"path": "/big", "text": strings.Repeat("a", 1<<20)}, http.StatusRequestEntityTooLarge)
		post(object{"path": "/x", "acl": []object{{"scheme": "digest", "id": "ann:secret", "perms": "r"}}}, http.StatusBadRequest, "USER:HASH")
		s.want("/null", null)
		s.want("/empty", "")
		s.want("/empty/0000000000", "\xba\xc3")
		s.want("/ann", null)
		s.Get("/api/v1/znode?path=/ann").Want(http.StatusForbidden)
	})
}

func TestSave(t *testing.T) {
	consoletest.OnAnyServer(t, func(t *testing.T) {
		s := newSite(t)
		czxid := s.Create("/a", "x=1\r\ny=\xff\r\n")
		put := func(version int, body object, status int, texts ...string) {
			t.Helper()
			body["path"], body["cZxid"], body["dataVersion"] = "/a", czxid, version
			s.Do("PUT", "/api/v1/znode", body).Want(status, texts...)
		}
		const edited = "x=2\ny=\ufffd\n"
		text := object{"format": "text"}
		put(0, object{"text": edited, "view": text, "dryRun": true}, http.StatusOK, `{"kind":"removed","old":1,"text":"x=1"`, `{"kind":"added","new":1,"text":"x=2"`)
		put(0, object{"text": edited, "view": text}, http.StatusOK, `"dataVersion":1`)
		put(0, object{"text": "late", "view": text}, http.StatusPreconditionFailed, "from version 0 to 1")
		put(1, object{"text": edited, "view": text}, http.StatusOK, `"same":true`, `"dataVersion":1`)
		put(1, object{"text": "{", "view": object{"format": "json"}, "dryRun": true}, http.StatusOK, "not valid JSON")
		put(1, object{}, http.StatusBadRequest)
		s.want("/a", "x=2\r\ny=\xff\r\n")
		put(1, object{"null": true}, http.StatusOK, "becomes null")
		s.want("/a", null)
		put(2, object{"text": ""}, http.StatusOK, "becomes empty")
		s.want("/a", "")
		s.Remove("/a")
		s.Create("/a", "another")
		put(0, object{"text": "late"}, http.StatusPreconditionFailed, "created it again")
		s.Do("PUT", "/api/v1/znode", object{"path": "/a", "text": "blind"}).Want(http.StatusBadRequest)
		s.want("/a", "another")
	})
}

func TestSaveACL(t *testing.T) {
	consoletest.OnAnyServer(t, func(t *testing.T) {
		s := newSite(t)
		czxid := s.Create("/a", "")
		body := object{"path": "/a", "cZxid": czxid, "aclVersion": 0, "dryRun": true,
			"acl": []object{{"scheme": "digest", "id": "ann", "password": "secret", "perms": "cdrwa"}}}
		s.Do("PUT", "/api/v1/acl", body).Want(http.StatusOK, `"warning"`, `"kind":"removed","old":1,"text":"world:anyone:cdrwa"`)
		body["dryRun"] = false
		s.Do("PUT", "/api/v1/acl", body).Want(http.StatusConflict, "LockOut")
		s.ann.Do("PUT", "/api/v1/acl", body).Want(http.StatusOK, `"aclVersion":1`)
		s.ann.Do("PUT", "/api/v1/acl", body).Want(http.StatusPreconditionFailed)
		s.Get("/api/v1/znode?path=/a").Want(http.StatusForbidden)
		body["aclVersion"], body["acl"], body["force"] = 1, []object{{"scheme": "world", "id": "anyone", "perms": "r"}}, true
		s.ann.Do("PUT", "/api/v1/acl", body).Want(http.StatusOK)
		s.Get("/api/v1/znode?path=/a").Want(http.StatusOK)
	})
}

func TestSearch(t *testing.T) {
	consoletest.OnAnyServer(t, func(t *testing.T) {
		s := newSite(t)
		s.Create("/s", "", "/s/a", zipped("one\nsay Hello there\n"), "/s/b", "hello", "/s/c", "\xc4\xe3\xba\xc3", "/s/"+dubbo, "")
		s.Lock("/s/b")
		const route = "/api/v1/search?path=/s&q="
		answer := s.Get(route+"hello").Want(http.StatusOK, `"path":"/s/a","label":"a","in":"value","line":2,"before":"say ","text":"Hello","after":" there"`,
			`"in":"name","before":"dubbo://10.0.0.1/a."`, `{"visited":5,"unreadable":1,"end":"done"}`)
		if strings.Contains(answer.Body, "/s/b") {
			t.Errorf("an unreadable value matches: %s", answer.Body)
		}
		for query, want := range map[string]int{"hello": 3, "hello&matchCase=true": 1, "hello&in=names": 1, "hello&in=values": 2, "hello&limit=2": 2,
			url.QueryEscape("你好"): 1, "h.llo": 0, url.QueryEscape("^say") + "&regexp=true": 1,
			"S/a": 1, "+/s/a+": 1, "/s/a/": 1, "/s/": 1, "s/a&in=values": 0, "s/a&regexp=true": 0} {
			if body := s.ann.Get(route + query).Want(http.StatusOK).Body; strings.Count(body, `"match"`) != want {
				t.Errorf("%s: got %s, want %d matches", query, body, want)
			}
		}
		s.ann.Get(route+"hello&limit=2").Want(http.StatusOK, `"end":"limit"`)
		s.Get(route + "(&regexp=true").Want(http.StatusBadRequest)
		s.Get("/api/v1/search?path=/none&q=a").Want(http.StatusNotFound)
	})
}
