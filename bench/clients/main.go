// SPDX-License-Identifier: Apache-2.0

// Clients compares client libraries on one server, and prints Markdown tables. Its
// arguments are the command that runs Clients.java. The script run supplies them.
package main

import (
	"flag"
	"fmt"
	"log"
	"regexp"
	"slices"
	"strings"
	"time"
)

var (
	addr     = flag.String("addr", "", "the server")
	rounds   = flag.Int("rounds", 3, "rounds of each load; a figure is their median")
	duration = flag.Duration("d", 400*time.Millisecond, "the time of one round")
	only     = flag.String("only", "", "run only the loads that match this regular expression")
)

// A load is n calls in flight on one connection, or n sessions that compete for a lock.
type load struct {
	op string // "get", "set" or "lock"
	n  int
}

// A client runs a load for the time d, and returns the operations in a second.
type client struct {
	name string
	warm time.Duration // the time of the unmeasured first round; a JVM compiles during it
	run  func(l load, d time.Duration) float64
}

func main() {
	flag.Parse()
	if *addr == "" || flag.NArg() == 0 || *rounds < 1 || *duration < time.Millisecond {
		log.Fatal("usage: bench/clients/run [-rounds 3] [-d 400ms] [-only REGEXP]")
	}
	filter := must(regexp.Compile(*only))
	createZnode()
	java := startJava(flag.Args())
	defer java.stop()
	const brief = 50 * time.Millisecond
	// The heaviest load is first, because it warms the JVM best.
	table("calls in flight", filter, []load{{"get", 100}, {"get", 10}, {"get", 1}, {"set", 100}, {"set", 10}, {"set", 1}}, []client{
		{"`zk`, goroutines", brief, zkBlocking},
		{"`zk`, `Async`", brief, zkAsync},
		{"go-zookeeper/zk", brief, goZookeeper},
		{"Java, threads", 1500 * time.Millisecond, java.mode("threads")},
		{"Java, callbacks", 1500 * time.Millisecond, java.mode("callbacks")},
	})
	table("sessions", filter, []load{{"lock", 10}, {"lock", 2}}, []client{
		{"`recipes.Lock`", brief, zkLock},
		{"Curator", 6 * time.Second, java.mode("curator")},
	})
}

func table(title string, filter *regexp.Regexp, loads []load, clients []client) {
	fmt.Printf("\n| %s |", title)
	for _, c := range clients {
		fmt.Printf(" %s |", c.name)
	}
	fmt.Printf("\n|---|%s\n", strings.Repeat("--:|", len(clients)))
	for _, l := range loads {
		if name := fmt.Sprintf("%s, %d", l.op, l.n); filter.MatchString(name) {
			fmt.Printf("| %s | %s |\n", name, strings.Join(measure(l, clients), " | "))
		}
	}
}

// measure runs the clients in turn, so that a slow moment of the machine affects all alike.
func measure(l load, clients []client) (medians []string) {
	for _, c := range clients {
		c.run(l, c.warm)
	}
	rates := make([][]float64, len(clients))
	for range *rounds {
		for i, c := range clients {
			rates[i] = append(rates[i], c.run(l, *duration))
		}
	}
	for _, r := range rates {
		slices.Sort(r)
		medians = append(medians, fmt.Sprintf("%.0f/s", r[len(r)/2]))
	}
	return medians
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func must[T any](v T, err error) T {
	check(err)
	return v
}
