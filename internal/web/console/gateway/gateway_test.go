// SPDX-License-Identifier: Apache-2.0

package gateway_test

import (
	"encoding/json"
	"encoding/xml"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"paddock/internal/test/consoletest"
	"paddock/internal/test/testnet"
	"paddock/internal/test/testutil"
	"paddock/internal/web/console"
	"paddock/internal/web/console/api"
	"paddock/internal/web/console/gateway"
	"paddock/proto"
	"paddock/zk"
	"paddock/zktest"
)

const ann = "digest:ann:secret"

// start returns a console for a server with /app and with /closed, which only ann may use.
func start(t *testing.T) (*consoletest.Client, *zk.Client, *zktest.Server) {
	s := zktest.Start(t)
	direct := s.Connect()
	if err := direct.AddAuth(t.Context(), "digest", []byte("ann:secret")); err != nil {
		t.Fatal(err)
	}
	create(t, direct, "/app", "hello", zk.OpenACL)
	create(t, direct, "/closed", "hidden", zk.CreatorAllACL)
	return consoletest.For(t, s.Addr(), ""), direct, s
}

func wantChildren(t *testing.T, c *zk.Client, path string, want ...string) {
	t.Helper()
	got, err := c.Children(t.Context(), path)
	if slices.Sort(got); err != nil || !slices.Equal(got, want) {
		t.Errorf("%s has the children %q, want %q: %v", path, got, want, err)
	}
}

func TestMendedFaults(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		c, direct, s := start(t)
		c.Do("POST", "/znodes/v1/?name=e&ephemeral=true", nil).Want(201)
		for _, row := range []struct {
			request string
			status  int
			text    string
		}{
			{"POST /sessions/v1?op=create", 201, `"id"`},
			{"GET /znodes/v1/closed", 403, "/closed not authorized"},
			{"POST /znodes/v1/e?name=child", 409, "ephemeral"},
			{"POST /znodes/v1/app", 400, "needs the name"},
			{"POST /znodes/v1/app?sequence=true", 400, "needs the name"},
			{"POST /znodes/v1/app?name=", 400, "needs the name"},
			{"POST /znodes/v1/app?name=x&ephemeral=0", 400, "true or false"},
			{"POST /znodes/v1/app?name=x&ephemeral=False", 400, "true or false"},
			{"POST /znodes/v1/app?name=x&sequence=", 400, "true or false"},
			{"POST /znodes/v1/app?name=../x", 400, ""},
			{"POST /znodes/v1/app?name=x/", 400, ""},
			{"PUT /znodes/v1/app?null=1", 400, "true or false"},
			{"PUT /znodes/v1/app?version=", 400, "bad version"},
			{"PUT /znodes/v1/app?version=4294967296", 400, "bad version"},
			{"PUT /znodes/v1/app?version=7;x", 400, "not encoded"},
			{"DELETE /znodes/v1/closed/../app", 400, "failed due to"},
			{"DELETE /znodes/v1/closed/%2e%2e/app", 400, ""},
			{"DELETE /znodes/v1//app", 400, ""},
			{"DELETE /znodes/v1/app/", 400, ""},
			{"GET /znodes/v1/a%00", 400, ""},
			{"GET /znodes/v1/a%ff", 400, ""},
			{"GET /znodes/v1/app?session=", 401, ""},
			{"PATCH /znodes/v1/app", 405, "takes only"},
			{"POST /sessions/v1/?expire=-1", 400, "expire"},
			{"POST /sessions/v1/?op=close", 400, "bad operation"},
			{"DELETE /sessions/v1/unknown", 204, ""},
		} {
			method, target, _ := strings.Cut(row.request, " ")
			c.Do(method, target, nil).Want(row.status, row.text)
		}
		script := c.With("Accept", "application/javascript")
		script.Do("POST", "/znodes/v1/app?name=x&callback=alert(1)", nil).Want(400, "callback")
		c.With("Accept", "text/html").Do("POST", "/znodes/v1/app?name=x", nil).Want(406)
		wantChildren(t, direct, "/app")
		c.Get("/znodes/v1/app").Want(200, `"version":0`)

		script.Do("POST", "/znodes/v1/app?name=x&callback=f_1", nil).Want(201, `f_1({"path":"/app/x"`)
		c.With("Accept", "application/octet-stream").Do("POST", "/znodes/v1/app?name=o&ephemeral=true", nil).Want(201, "/app/o")
		if stat, _, _ := direct.Exists(t.Context(), "/app/o"); stat.EphemeralOwner == 0 {
			t.Error("/app/o is not ephemeral")
		}
		c.Do("POST", "/znodes/v1/app?name=x/&sequence=true", nil).Want(201, `"/app/x/0000000000"`)
		c.Do("POST", "/znodes/v1/app/x?name=&sequence=true", nil).Want(201, `"/app/x/0000000001"`)

		s.Stop()
		consoletest.For(t, s.Addr(), "").Get("/znodes/v1/app").Want(503)
		testutil.Await(t, "503", func() bool { return c.Get("/znodes/v1/app").Status == 503 })
		s.Restart()
		testutil.Await(t, "200", func() bool { return c.Get("/znodes/v1/app/o").Status == 200 })
	})
}

// The largest request that the console sends must be one that a server takes.
func TestBodyOfCurlIsNoForm(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		c, _, _ := start(t)
		curl, raw := c.With("Content-Type", "application/x-www-form-urlencoded"), c.With("Accept", "application/octet-stream")
		const body = "name=other&version=7&a+b=%20"
		curl.Do("PUT", "/znodes/v1/app", []byte(body)).Want(200)
		curl.Do("POST", "/znodes/v1/app?name=new", []byte(body)).Want(201)
		raw.Get("/znodes/v1/app").Want(200, body)
		raw.Get("/znodes/v1/app/new").Want(200, body)
		curl.With("Origin", "http://elsewhere.test").Do("POST", "/znodes/v1/app?name=form", []byte(body)).Want(403)
	})
}

func TestLargeData(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		c, _, s := start(t)
		const fits = 0xfffff - 20 - len("/app")
		c.Do("PUT", "/znodes/v1/app", make([]byte, fits)).Want(200)
		c.Do("PUT", "/znodes/v1/app", make([]byte, fits+1)).Want(413, "jute.maxbuffer")
		c.Do("POST", "/multi/v1", ops(op{"op": "set", "path": "/app", "dataBase64": make([]byte, fits)})).Want(413)
		if log := s.Log(); strings.Contains(log, "jute.maxbuffer") {
			t.Errorf("the server has seen it: %s", log)
		}
	})
}

func TestAccept(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		c, _, _ := start(t)
		for accept, want := range map[string]string{
			"": "json", "*/*": "json", "application/*": "json",
			"text/html,application/xhtml+xml,application/xml;q=0.9,*/*;q=0.8": "xml",  // a browser
			"text/html, image/gif, image/jpeg, *; q=.2, */*; q=.2":            "json", // Java
			"application/json;q=0.5, application/octet-stream":                "octet-stream",
			"application/xml, application/json":                               "xml",
			"*/*, application/javascript":                                     "javascript",
			"application/json;q=0, */*":                                       "xml",
		} {
			if got := c.With("Accept", accept).Get("/znodes/v1/app").Want(200).Header.Get("Content-Type"); got != "application/"+want {
				t.Errorf("Accept %q gives %s, want %s", accept, got, want)
			}
		}
		c.Do("HEAD", "/znodes/v1/app", nil).Want(204)
		c.With("Accept", "application/json").Get("/znodes/v1/no?a&b").Want(404, `{"request":"`+c.URL+`/znodes/v1/no?a&b","message":"/no not found"}`)
		c.With("Accept", "application/octet-stream").Get("/znodes/v1/app?view=children").Want(200, "hello")
		for _, a := range []consoletest.Answer{c.Get("/application.wadl"), c.Do("OPTIONS", "/znodes/v1/app", nil), c.Do("OPTIONS", "/sessions/v1/", nil)} {
			if err := xml.Unmarshal([]byte(a.Want(200, `<resource path="znodes/v1`).Body), new(any)); err != nil {
				t.Error(err)
			}
		}
	})
}

func TestOddNamesAndValues(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		c, direct, _ := start(t)
		made := c.Do("POST", "/znodes/v1/app?name=%E4%B8%AD+%3Cb%3E%3F%252F", []byte("a\x00\xff\r\n")).Want(201)
		wantChildren(t, direct, "/app", "中 <b>?%2F")
		target := strings.TrimPrefix(made.Header.Get("Location"), c.URL)
		c.Get(target).Want(200, `"uri":"`+c.URL+target+`"`, `"data64":"YQD/DQo="`)
		var stat struct {
			Path string `xml:"path"`
			Data string `xml:"dataUtf8"`
		}
		err := xml.Unmarshal([]byte(c.With("Accept", "application/xml").Get(target+"?dataformat=utf8").Body), &stat)
		if err != nil || stat.Path != "/app/中 <b>?%2F" || stat.Data != "a\ufffd\ufffd\r\n" {
			t.Errorf("%q, %v", stat, err)
		}
		c.Do("PUT", target, nil).Want(200)
		c.Get(target).Want(200, `"data64":""`)
		c.Do("DELETE", target, nil).Want(204)
		c.Do("POST", "/znodes/v1/app?name=empty", nil).Want(201)
		c.With("Accept", "application/octet-stream").Get("/znodes/v1/app/empty").Want(200)
	})
}

func openSession(c *consoletest.Client, query string) string {
	var s struct{ ID string }
	c.Do("POST", "/sessions/v1/?"+query, nil).Into(&s)
	return s.ID
}

func TestSessionExpiresUnlessItGetsPUT(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		c, _, _ := start(t)
		kept := openSession(c, "expire=7")
		c.Do("POST", "/znodes/v1/?name=kept&ephemeral=true&session="+kept, nil).Want(201)
		used := openSession(c, "expire=8")
		c.Do("POST", "/znodes/v1/?name=used&ephemeral=true&session="+used, nil).Want(201)
		for range 7 {
			time.Sleep(time.Second)
			c.Do("PUT", "/sessions/v1/"+kept, nil).Want(200)
			c.Get("/znodes/v1/used?session=" + used).Want(200)
		}
		time.Sleep(time.Second + time.Millisecond)
		c.Get("/znodes/v1/used").Want(404)
		c.Get("/znodes/v1/kept").Want(200)
		if a := c.Get("/znodes/v1/app?session=" + used).Want(401); a.Body != "" {
			t.Errorf("the body is %q", a.Body)
		}
	})
}

func TestSessionThatAServerHasEnded(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		c, direct, s := start(t)
		id := openSession(c, "expire=600")
		for _, query := range []string{"&session=" + id, ""} {
			c.Do("POST", "/znodes/v1/?name=e&ephemeral=true"+query, nil).Want(201)
			stat, _, _ := direct.Exists(t.Context(), "/e")
			s.Expire(proto.SessionID(stat.EphemeralOwner))
		}
		testutil.Await(t, "404 for the heartbeat", func() bool { return c.Do("PUT", "/sessions/v1/"+id, nil).Status == 404 })
		testutil.Await(t, "a new common session", func() bool { return c.Get("/znodes/v1/app").Status == 200 })
	})
}

func TestSessionCarriesNoRightsElsewhere(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		_, _, s := start(t)
		c := consoletest.Start(t, console.Options{Ensembles: []*api.Ensemble{
			consoletest.Ensemble(t, "a", s.Addr()), consoletest.Ensemble(t, "b", s.Addr()+"/app"),
		}})
		id := openSession(c.As(ann), "expire=600")
		c.As(ann).Get("/znodes/v1/closed?session=" + id).Want(200)
		c.Get("/znodes/v1/closed?session="+id).Want(403, "other credentials")
		c.Do("DELETE", "/sessions/v1/"+id, nil).Want(403)
		c.As(ann).Get("/znodes/v1/?ensemble=b&session=" + id).Want(401)
		c.As(ann).Do("POST", "/znodes/v1/?name=e&ephemeral=true", nil).Want(400, "needs an explicit session")
		c.As(ann).Do("POST", "/multi/v1?session="+id, ops(op{"op": "create", "path": "/e", "ephemeral": true})).Want(200)
		c.As(ann).Do("DELETE", "/sessions/v1/"+id, nil).Want(204)
		c.Get("/znodes/v1/e").Want(404)
	})
}

type op = map[string]any

func ops(list ...op) any { return op{"ops": list} }

func TestACLs(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		c, _, _ := start(t)
		c.Get("/acls/v1/app").Want(200, `"acl":[{"id":"anyone","perms":"cdrwa","scheme":"world"}]`)
		var read op
		c.Get("/acls/v1/").Into(&read)
		c.Do("PUT", "/acls/v1/", read).Want(200)
		list := op{"acl": []op{{"scheme": "auth", "perms": "cdrwa"}, {"scheme": "world", "id": "anyone", "perms": "r"}}}
		c.Do("PUT", "/acls/v1/app", list).Want(400, "InvalidACL")
		c.As(ann).Do("PUT", "/acls/v1/app?version=1", list).Want(412)
		c.As(ann).Do("PUT", "/acls/v1/app", op{"acl": []op{}}).Want(400)
		c.As(ann).Do("PUT", "/acls/v1/app", op{"acl": []op{{"scheme": "auth", "perms": "all"}}}).Want(400, "cdrwa")
		c.Do("PUT", "/acls/v1/app", op{"acl": []op{{"scheme": "world", "id": "anyone"}}}).Want(400, "needs perms")
		for _, id := range []string{"ann:secret", "ann:x"} { // a password, and the mask that a reader gets
			locking := []op{{"scheme": "digest", "id": id, "perms": "cdrwa"}}
			c.Do("PUT", "/acls/v1/app", op{"acl": locking}).Want(400, "USER:HASH")
			c.Do("POST", "/multi/v1", op{"ops": []op{{"op": "create", "path": "/b", "acl": locking}}}).Want(400, "USER:HASH")
		}
		c.Do("POST", "/multi/v1", op{"ops": []op{{"op": "create", "path": "/b", "acl": []op{{"scheme": "digest", "id": "ann", "password": "secret", "perms": "r"}}}}}).Want(200)
		c.As(ann).Get("/znodes/v1/b").Want(200)
		c.As(ann).Do("PUT", "/acls/v1/app?version=0", list).Want(200, `"aclVersion":1`)
		c.Get("/acls/v1/app").Want(200, `"id":"ann:x"`, `"perms":"r"`)
		c.Do("PUT", "/znodes/v1/app", nil).Want(403)
		c.Get("/acls/v1/closed").Want(403)
		c.Get("/acls/v1/none").Want(404)
	})
}

func TestMulti(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		c, direct, _ := start(t)
		first := op{"op": "create", "path": "/app/a", "data": "中"}
		for text, bad := range map[string]op{
			"BadVersion":         {"op": "check", "path": "/app", "version": 3},
			"NoAuth":             {"op": "set", "path": "/closed"},
			"op must be":         {"op": "get", "path": "/app"},
			"only one of":        {"op": "set", "path": "/app", "data": "", "dataBase64": ""},
			"takes no version":   {"op": "create", "path": "/b", "version": 0},
			"takes no data":      {"op": "check", "path": "/app", "data": "hello"},
			"only create takes":  {"op": "set", "path": "/app", "ephemeral": true},
			"at least one entry": {"op": "create", "path": "/b", "acl": []op{}},
		} {
			if a := c.Do("POST", "/multi/v1", ops(first, bad)); a.Error.Op == nil || *a.Error.Op != 1 || !strings.Contains(a.Body, text) {
				t.Errorf("%v: %d %s", bad, a.Status, a.Body)
			}
		}
		c.Do("POST", "/multi/v1", ops(first, op{"op": "delete", "path": "app"})).Want(400)
		c.Do("POST", "/multi/v1", ops(op{"op": "delete", "path": "/app", "verison": 3})).Want(400, "verison")
		c.Do("POST", "/multi/v1", ops()).Want(400)
		wantChildren(t, direct, "/app")

		c.Do("POST", "/multi/v1", ops(first,
			op{"op": "create", "path": "/app/s-", "sequence": true, "acl": []op{{"scheme": "world", "id": "anyone", "perms": "r"}}},
			op{"op": "set", "path": "/app", "dataBase64": "AP8=", "version": 0},
			op{"op": "check", "path": "/app", "version": 1},
			op{"op": "delete", "path": "/closed"},
		)).Want(200, `{"path":"/app/s-0000000001"}`, `"dataVersion":1`)
		c.Get("/znodes/v1/app").Want(200, `"data64":"AP8="`)
		c.Get("/znodes/v1/app/a?dataformat=utf8").Want(200, `"dataUtf8":"中"`)
		c.Get("/acls/v1/app/s-0000000001").Want(200, `"perms":"r"`)
		wantChildren(t, direct, "/", "app", "zookeeper")
	})
}

func fill(t *testing.T, c *zk.Client, parent string, n int) {
	t.Helper()
	var all []zk.Op
	for i := range n {
		all = append(all, zk.CreateOp(fmt.Sprintf("%s/%06d", parent, i), []byte("abc"), zk.OpenACL, 0))
	}
	if _, err := c.Multi(t.Context(), all...); err != nil {
		t.Fatal(err)
	}
}

func TestRecursiveDelete(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		gateway.SetMaxDeleted(t, 2000)
		c, direct, _ := start(t)
		create(t, direct, "/app/z", "", zk.OpenACL)
		fill(t, direct, "/app/z", 1500)
		create(t, direct, "/app/a", "", zk.CreatorAllACL)
		create(t, direct, "/app/a/b", "", zk.OpenACL)
		for _, target := range []string{"?recursive=true", "zookeeper?recursive=true", "app?recursive=1", "app?recursive=true&version=0"} {
			c.Do("DELETE", "/znodes/v1/"+target, nil).Want(400)
		}
		c.Do("DELETE", "/znodes/v1/app?recursive=true", nil).Want(403, "/app/a not authorized")
		c.Get("/znodes/v1/app/z").Want(200, `"numChildren":1500`)
		if _, err := direct.SetACL(t.Context(), "/app/a", append(slices.Clone(zk.CreatorAllACL), zk.ReadACL...), -1); err != nil {
			t.Fatal(err)
		}
		c.Do("DELETE", "/znodes/v1/app?recursive=true", nil).Want(403, "Nothing was deleted: the ACL of /app/a (")
		c.Get("/znodes/v1/app/z").Want(200, `"numChildren":1500`)
		c.As(ann).Do("DELETE", "/znodes/v1/app?recursive=true", nil).Want(204)
		c.As(ann).Do("DELETE", "/znodes/v1/app?recursive=true", nil).Want(404)
		fill(t, direct, "/closed", 2000)
		c.As(ann).Do("DELETE", "/znodes/v1/closed?recursive=true", nil).Want(413, "2001 znodes")
	})
}

func TestMultiCountsBeforeItDecodes(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		c, _, _ := start(t)
		items := "[" + strings.Repeat("{},", 150_000) + "{}]"
		for _, body := range []string{`{"ops":` + items + `}`, `{"ops":[{"version":1e999,"acl":` + items + `}]}`} {
			c.Do("POST", "/multi/v1", json.RawMessage(body)).Want(413, "more than 100000 items")
		}
		commas := map[string]string{"op": "create", "path": "/commas", "data": strings.Repeat(",", 150_000)}
		c.Do("POST", "/multi/v1", map[string]any{"ops": []any{commas}}).Want(200)
	})
}

func TestWritesIgnoreNoParameter(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		c, direct, _ := start(t)
		for _, query := range []string{"dryRun=true", "ensembel=test", "ensemble=default&ensemble=test"} {
			c.Do("DELETE", "/znodes/v1/app?recursive=true&"+query, nil).Want(400, "parameter")
			c.Do("POST", "/multi/v1?"+query, op{"ops": []op{{"op": "delete", "path": "/app"}}}).Want(400, "parameter")
			c.Do("POST", "/api/v1/delete?"+query, op{"path": "/app"}).Want(400, "parameter")
		}
		wantChildren(t, direct, "/", "app", "closed", "zookeeper")
		c.Do("DELETE", "/znodes/v1/none?dataformat=utf8", nil).Want(404) // Apache's gateway ignores it
	})
}

func TestChildrenInPages(t *testing.T) {
	testnet.Bubble(t, func(t *testing.T) {
		c, direct, _ := start(t)
		fill(t, direct, "/app", 250)
		var names []string
		for after, more := "", true; more; more = after != "" {
			var page struct {
				Children []struct {
					Name string
					Stat struct{ DataLength int }
				}
				Next string
			}
			c.Get("/children/v1/app?after=" + after).Into(&page)
			for _, child := range page.Children {
				if names = append(names, child.Name); child.Stat.DataLength != 3 {
					t.Errorf("%+v", child)
				}
			}
			if after = page.Next; after != "" { // an offset would now skip a child
				c.Do("DELETE", "/znodes/v1/app/"+after, nil).Want(204)
			}
		}
		if !slices.IsSorted(names) || len(slices.Compact(names)) != 250 {
			t.Errorf("got %q", names)
		}
		c.Get("/children/v1/").Want(200, `{"name":"closed"`, `{"name":"zookeeper","stat"`)
		c.Get("/children/v1/?limit=1").Want(200, `"next":"app"`)
		c.Get("/children/v1/?limit=1001").Want(400)
		c.Get("/children/v1/closed").Want(403)
	})
}
