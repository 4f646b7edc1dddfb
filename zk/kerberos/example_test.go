// SPDX-License-Identifier: Apache-2.0

package kerberos_test

import (
	"context"
	"log"

	"paddock/zk"
	"paddock/zk/kerberos"
)

func Example() {
	login, err := kerberos.New(kerberos.Options{Principal: "app@EXAMPLE.COM", Keytab: "/etc/app.keytab"})
	if err != nil {
		log.Fatal(err)
	}
	defer login.Close()
	c, err := zk.Connect(context.Background(), "zk1.example.com:2181", zk.WithSASL(login.Mechanism()))
	if err != nil {
		log.Fatal(err)
	}
	defer c.Close()
}
