// SPDX-License-Identifier: Apache-2.0

package config

import (
	"bytes"
	"regexp"
)

// MaskedProperties returns Properties with asterisks for the secrets.
func (c *Config) MaskedProperties() map[string]string {
	all := map[string]string{}
	for key, value := range c.Properties {
		all[key] = mask(key, value)
	}
	return all
}

// commentedSetting matches a setting that is commented out, as an old password often is.
var commentedSetting = regexp.MustCompile(`((?:^|[\r\n])[ \t]*[#!][#! \t]*([^\s=:]+)[ \t]*[=:])([^\r\n]*)`)

// maskedText returns the text of a file with asterisks for the secrets.
func maskedText(data []byte) string {
	data = bytes.TrimPrefix(data, []byte(bom))
	var text []byte
	done := 0
	for s := (lineScanner{data: data}); s.next(); {
		rawKey, value := splitProperty(s.text)
		key, _ := unescape(rawKey) // a file with a bad escape is refused
		if shown := mask(trimJava(key), string(value)); shown != string(value) {
			text = append(append(text, data[done:s.from]...), string(rawKey)+"="+shown+"\n"...)
			done = s.pos
		}
	}
	return commentedSetting.ReplaceAllStringFunc(string(append(text, data[done:]...)), func(line string) string {
		m := commentedSetting.FindStringSubmatch(line)
		return m[1] + mask(m[2], m[3])
	})
}
