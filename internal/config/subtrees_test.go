// SPDX-License-Identifier: Apache-2.0

package config

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestSubtreesAreChecked(t *testing.T) {
	for mistake, values := range map[string][]string{
		"": {"", "/*", "/shop, /teams/*", "/shop,", "/zookeepers", "/a/zookeeper",
			"/app:v1", "/app:v1/*,/a;b,/a|b,/it's"},
		"must not contain #":        {"/shop,/kafka#shared", "/shop,#/kafka"},
		`";" is not a separator`:    {"/shop;/kafka", "/shop; /kafka", "/shop;", "/*;/teams/*"},
		`":" is not a separator`:    {"/shop:/kafka"},
		`"|" is not a separator`:    {"/shop|/kafka"},
		`"，" is not a separator`:    {`/shop\uff0c/kafka`},
		"remove the quotes":         {`"/shop,/kafka"`, `/shop,/kafka"`, "/shop',/kafka", "'/*'"},
		"must not contain a space":  {"/shop /kafka", "/shop # comment"},
		"must start with /":         {"true", "shop", "*", "/shop,kafka"},
		"must not end with /":       {"/shop/", "//*"},
		"last name can be *":        {"/shop*", "/*/prod", "/*/*"},
		"must be comma-separated":   {"/a//b", "/a/../b"},
		"must not contain /, /zook": {"/", "/zookeeper", "/zookeeper/*", "/zookeeper/quota"},
	} {
		for _, value := range values {
			dir := t.TempDir()
			file := filepath.Join(dir, "zoo.cfg")
			text := "dataDir=" + filepath.ToSlash(dir) + "\nclientPort=2181\nacl.subtrees=" + value + "\n"
			if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
			_, err := Load(Source{File: file})
			if (err == nil) != (mistake == "") || !strings.Contains(fmt.Sprint(err), mistake) {
				t.Errorf("%q: got %v, want %q", value, err, mistake)
			}
		}
	}
}

func TestLostProtectionsAreRefused(t *testing.T) {
	const meant = "if you mean the key acl.subtrees,"
	for name, tc := range map[string]struct{ lines, flags, want string }{
		"a second line":     {lines: "acl.subtrees=/a acl.subtrees=/b", want: "leave /a unprotected"},
		"a third line":      {lines: "acl.subtrees=/a acl.subtrees=/b acl.subtrees=/b,/c", want: "leave /a unprotected"},
		"a narrower line":   {lines: "acl.subtrees=/* acl.subtrees=/a", want: "leave /* unprotected"},
		"a deeper entry":    {lines: "acl.subtrees=/a/b acl.subtrees=/*", want: "leave /a/b unprotected"},
		"a complete line":   {lines: "acl.subtrees=/a acl.subtrees=/b acl.subtrees=/b,/a"},
		"all siblings":      {lines: "acl.subtrees=/a,/t/b acl.subtrees=/*,/t/*"},
		"UTF-8":             {lines: "acl.subtrees=/café", want: `unprotected: write /caf\u00e9`},
		"ISO-8859-1":        {lines: "acl.subtrees=/caf\xe9"},
		"an escape":         {lines: `acl.subtrees=/caf\u00e9`},
		"turned off":        {lines: "acl.subtrees=/a acl.subtrees="},
		"a missing letter":  {lines: "acl.subtree=/*", want: meant},
		"another case":      {lines: "ACL_SUBTREES=/*", want: meant},
		"a prefix":          {lines: "zookeeper.acl.subtrees=/*", want: meant},
		"an option":         {flags: "-Dzookeeper.acl.subtree=/a", want: meant},
		"a bare option":     {flags: "-Dacl.subtrees=/a", want: meant},
		"operators":         {lines: "admin.operatorOnly=true", want: "the key admin.operatorsOnly,"},
		"control":           {lines: "admin.control.enable=false", want: "the key admin.control.enabled,"},
		"the real key too":  {lines: "acl.subtree=/* acl.subtrees=/*"},
		"it as an option":   {lines: "acl.subtree=/*", flags: "-Dzookeeper.acl.subtrees=/a"},
		"no protection":     {lines: "acl.subtree= admin.operatorOnly=false"},
		"a key of Apache's": {lines: "enforce.auth.enable=true"},
	} {
		dir := t.TempDir()
		file := filepath.Join(dir, "zoo.cfg")
		text := "dataDir=" + filepath.ToSlash(dir) + "\nclientPort=2181\n" + strings.ReplaceAll(tc.lines, " ", "\n")
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		env := map[string]string{"JVMFLAGS": tc.flags}
		_, err := Load(Source{File: file, Env: func(name string) string { return env[name] }})
		if (err == nil) != (tc.want == "") || !strings.Contains(fmt.Sprint(err), tc.want) {
			t.Errorf("%s: got %v, want %q", name, err, tc.want)
		}
	}
}
