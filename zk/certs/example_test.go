// SPDX-License-Identifier: Apache-2.0

package certs_test

import (
	"context"
	"log"

	"paddock/zk"
	"paddock/zk/certs"
)

// The files are those of a Kubernetes secret of the type kubernetes.io/tls.
func Example() {
	stores, err := certs.Load(certs.Options{KeyStore: "/etc/tls/tls.key", Certificate: "/etc/tls/tls.crt", TrustStore: "/etc/tls/ca.crt"})
	if err != nil {
		log.Fatal(err)
	}
	defer stores.Close()
	c, err := zk.Connect(context.Background(), "zk1.example.com:2281", zk.WithTLSFunc(stores.Config))
	if err != nil {
		log.Fatal(err)
	}
	defer c.Close()
}
