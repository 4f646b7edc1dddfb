// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"strings"
)

// gateway reaches the JSON interface of an etcd member, through no proxy.
var gateway = &http.Client{Transport: &http.Transport{}, Timeout: sessionTimeout}

func etcdCall(ctx context.Context, addr, method, body string, reply any) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://"+addr+"/v3/"+method, strings.NewReader(body))
	if err != nil {
		return err
	}
	response, err := gateway.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return errors.New(response.Status)
	}
	return json.NewDecoder(response.Body).Decode(reply)
}

func etcdPut(ctx context.Context, addr string) error {
	return etcdCall(ctx, addr, "kv/put", `{"key": "cHJvYmU=", "value": "eA=="}`, new(struct{})) // probe=x
}

func etcdLeads(ctx context.Context, addr string) bool {
	var status struct {
		Header struct {
			Member string `json:"member_id"`
		}
		Leader string
	}
	return etcdCall(ctx, addr, "maintenance/status", "{}", &status) == nil && status.Leader == status.Header.Member
}
