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
			"/app:v1", "/app:v1/*,/a;b,/a|b,/it's,/a#1"},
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
