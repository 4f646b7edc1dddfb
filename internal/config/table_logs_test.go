// SPDX-License-Identifier: Apache-2.0

package config

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
)

func TestLogSettings(t *testing.T) {
	for keys, want := range map[string]string{
		"":                          "{INFO text { 268435456 20} false text { 10485760 10}}",
		"log.dir=d log.file=f":      "{INFO text { 268435456",
		"log.toFile=true log.dir=d": "{d/zookeeper.log ",
		"log.threshold=WARN":        "{INFO ",
		"console.threshold=trace":   "{DEBUG ",
		"console.threshold=OFF":     "the level is INFO",
		"log.level=loud":            "must be ERROR, WARN",
		"log.format=json":           "false json",
		"auditlog.format=json":      "text { 268435456 20} false json",
		"log.maxfilesize=2kb":       "{ 2048 20}",
		"log.maxfilesize=2K":        "must be a number of bytes",
		"auditlog.maxbackupindex=3": "{ 10485760 3}",

		"log.maxfilesize=9999999999GB":           "must be a number of bytes",
		"log.toFile=true log.threshold=WARN":     "{WARN ",
		"log.level=error console.threshold=WARN": "{ERROR ",
	} {
		src := Embedded(t.TempDir())
		for pair := range strings.FieldsSeq(keys) {
			key, value, _ := strings.Cut(pair, "=")
			src.Base[key] = value
		}
		cfg, err := Load(src)
		if got := filepath.ToSlash(fmt.Sprint(cfg.Logs, cfg.Warnings, err)); !strings.Contains(got, want) {
			t.Errorf("%s: %s, want %s", keys, got, want)
		}
	}
}
