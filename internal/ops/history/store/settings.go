// SPDX-License-Identifier: Apache-2.0

package store

import (
	"cmp"
	"errors"
	"fmt"
	"net/url"
	"os"
	"strings"

	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
)

// styleVariable wins over the profile. Amazon's tools have no such variable, but a container often has no files.
const styleVariable = "AWS_S3_ADDRESSING_STYLE"

// addressingStyle returns auto, path or virtual. The library does not read that setting of Amazon's files.
func addressingStyle() (string, error) {
	style, origin := os.Getenv(styleVariable), styleVariable
	if style == "" {
		env, err := config.NewEnvConfig()
		if err != nil {
			return "", err
		}
		usual := config.DefaultSharedConfigFilename()
		file := cmp.Or(env.SharedConfigFile, usual)
		text, _ := os.ReadFile(file) // the library too does without a file that it cannot read
		style = styleOfProfile(string(text), cmp.Or(env.SharedConfigProfile, "default"))
		origin = "addressing_style in " + file
	}
	switch style {
	case "", "auto":
		return "auto", nil
	case "path", "virtual":
		return style, nil
	}
	return "", fmt.Errorf("%s is %q: want auto, path or virtual", origin, style)
}

// styleOfProfile finds the line addressing_style, which is indented below the line "s3 =" of a profile.
func styleOfProfile(text, profile string) (style string) {
	inProfile := false
	s3Indent := -1 // of the line "s3 =", while the lines belong to it
	for line := range strings.Lines(text) {
		if comment := strings.IndexAny(line, "#;"); comment >= 0 {
			line = line[:comment]
		}
		indent := len(line) - len(strings.TrimLeft(line, " \t"))
		line = strings.TrimSpace(line)
		key, value, _ := strings.Cut(line, "=")
		key = strings.TrimSpace(key)
		switch {
		case line == "":
		case line[0] == '[':
			section := strings.Join(strings.Fields(strings.Trim(line, "[]")), " ")
			inProfile = section == "profile "+profile || (section == "default" && profile == "default")
			s3Indent = -1
		case s3Indent >= 0 && indent > s3Indent:
			if key == "addressing_style" {
				style = strings.TrimSpace(value)
			}
		case inProfile && key == "s3":
			s3Indent = indent
		default:
			s3Indent = -1
		}
	}
	return style
}

// Amazon's tools take these settings only as the flags --sse and --sse-kms-key-id.
const (
	encryptionVariable = "AWS_S3_SSE"
	kmsKeyVariable     = "AWS_S3_SSE_KMS_KEY_ID"
)

// encryption is what each upload asks of the store. The zero value asks for nothing.
type encryption struct {
	kind   types.ServerSideEncryption
	kmsKey *string
}

func encryptionSetting() (encryption, error) {
	e := encryption{kind: types.ServerSideEncryption(os.Getenv(encryptionVariable))}
	if key := os.Getenv(kmsKeyVariable); key != "" {
		e.kind, e.kmsKey = cmp.Or(e.kind, types.ServerSideEncryptionAwsKms), &key
	}
	switch e.kind {
	case "", types.ServerSideEncryptionAwsKms, types.ServerSideEncryptionAwsKmsDsse:
		return e, nil
	case types.ServerSideEncryptionAes256:
		if e.kmsKey != nil {
			return e, fmt.Errorf("%s needs %s=aws:kms", kmsKeyVariable, encryptionVariable)
		}
		return e, nil
	}
	return e, fmt.Errorf("%s is %q: want AES256, aws:kms or aws:kms:dsse", encryptionVariable, e.kind)
}

// checkEndpoint does not repeat the endpoint in its error, since a wrong one may contain a key.
func checkEndpoint(endpoint string) error {
	u, err := url.Parse(endpoint)
	if err != nil || u.Host == "" || (u.Scheme != "https" && u.Scheme != "http") {
		return errors.New("AWS_ENDPOINT_URL, or the profile's endpoint_url, must be https://HOST[:PORT] or http://HOST[:PORT]")
	}
	return nil
}
