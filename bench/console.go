// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bufio"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"net/http"
	"os"
	"slices"
	"strings"
	"time"

	"zkbench/internal/load"
)

// consoleMain measures paddock console in front of one server of each system.
func consoleMain(args []string) error {
	var size consoleSize
	fs := flag.NewFlagSet("console", flag.ExitOnError)
	fs.IntVar(&size.znodes, "znodes", 1_000_000, "znodes in the tree; a tenth of them have one parent")
	fs.IntVar(&size.streams, "streams", 1000, "streams on one znode")
	fs.DurationVar(&size.duration, "d", 5*time.Second, "measured time of each round of writes")
	fs.BoolVar(&size.whole, "whole", true, "also time a search of the whole tree, which takes minutes")
	fs.StringVar(&size.browser, "browser", "", "the `SCRIPT` that times the page in Chromium; bench/run names it, and \"\" leaves that out")
	fs.Parse(args)
	if size.znodes < 1000 || size.streams < 1 || size.duration <= 0 {
		return errors.New("-znodes must be at least 1000, and -streams and -d positive")
	}
	return onEachServer(fs.Args(), func(s *system, all *results) error { return measureConsole(s, size, all) })
}

// onEachServer measures the named systems in turn, and prints the comparison.
func onEachServer(names []string, measure func(*system, *results) error) error {
	return withSystems(names, func(_ context.Context, systems []*system) error {
		if err := canTry(systems, zooKeeper); err != nil {
			return err
		}
		var all results
		defer all.writeComparison(os.Stdout)
		for _, s := range systems {
			all.systems = append(all.systems, s.name)
			if err := measure(s, &all); err != nil {
				return fmt.Errorf("%s: %w", s.name, err)
			}
		}
		return nil
	})
}

type consoleSize struct {
	znodes, streams int
	duration        time.Duration
	whole           bool
	browser         string
}

// A console is a running paddock console, with its server.
type console struct {
	consoleSize
	*system
	url, token string
	pid        int
	kill       func()
	writer     *client
}

const wideParent = "/zkb/wide"

// startWithTree starts one server with so many znodes. A tenth of them are children of wideParent.
func startWithTree(s *system, znodes int) error {
	if err := s.start(1); err != nil {
		return err
	}
	addr, siblings := s.addrs()[0], znodes/10
	spec := load.Spec{Workload: "write", Keys: znodes - siblings, Dir: wideParent}.WithDefaults()
	fmt.Fprintln(os.Stderr, s.name+": creating the znodes")
	return errors.Join(prepare(addr, spec), fill(addr, fillSiblings, spec, siblings))
}

// startConsole starts a console for the first server of s. The caller must call kill.
func startConsole(s *system, size consoleSize, flags ...string) (*console, error) {
	return startConsoleOf([]string{"paddock"}, s, size, flags...)
}

// startConsoleOf is like startConsole for another build.
func startConsoleOf(tool []string, s *system, size consoleSize, flags ...string) (*console, error) {
	words := []string{"console", "--server", s.addrs()[0], "--listen", "127.0.0.1:0"}
	cmd := child(s.ctx, slices.Concat(tool, words, flags)...)
	out, err := cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	kill := func() {
		cmd.Process.Kill()
		cmd.Wait()
	}
	link, err := bufio.NewReader(out).ReadString('\n')
	if err != nil {
		kill()
		return nil, fmt.Errorf("the console has printed no link: %w", err)
	}
	url, token, _ := strings.Cut(strings.TrimSpace(link), "?token=")
	return &console{consoleSize: size, system: s, url: strings.TrimSuffix(url, "/"), token: token, pid: cmd.Process.Pid, kill: kill}, nil
}

func measureConsole(s *system, size consoleSize, all *results) error {
	defer s.stop()
	if err := startWithTree(s, size.znodes); err != nil {
		return err
	}
	c, err := startConsole(s, size)
	if err != nil {
		return err
	}
	defer c.kill()
	addr := s.addrs()[0]
	for _, step := range consoleSteps {
		fmt.Fprintln(os.Stderr, s.name+":", step.name)
		if c.writer, err = dial(addr, session{}, patience); err != nil { // it sends no pings
			return err
		}
		metrics, err := step.run(c)
		if c.writer.close(); err != nil {
			return fmt.Errorf("%s: %w", step.name, err)
		}
		all.add(1, step.name, s.name, metrics)
	}
	return nil
}

// open sends a GET, or a POST if there is a body. A header is a name and a value.
func (c *console) open(target, body string, headers ...[2]string) (io.ReadCloser, error) {
	method := http.MethodGet
	if body != "" {
		method = http.MethodPost
	}
	r, err := http.NewRequestWithContext(c.ctx, method, c.url+target, strings.NewReader(body))
	if err != nil {
		return nil, err
	}
	r.Header.Set("Content-Type", "application/json")
	if c.token != "" {
		r.Header.Set("Authorization", "Bearer "+c.token)
	}
	for _, h := range headers {
		r.Header.Set(h[0], h[1])
	}
	answer, err := (&http.Client{Timeout: 10 * patience}).Do(r)
	if err != nil {
		return nil, err
	}
	if answer.StatusCode != http.StatusOK {
		answer.Body.Close()
		return nil, fmt.Errorf("%s: %s", target, answer.Status)
	}
	return answer.Body, nil
}

// get reads the answers one after the other, and returns the last one and the milliseconds for all.
func (c *console) get(targets ...string) (text string, ms float64, err error) {
	start := clock()
	for _, target := range targets {
		body, err := c.open(target, "")
		if err != nil {
			return "", 0, err
		}
		data, err := io.ReadAll(body)
		if body.Close(); err != nil {
			return "", 0, err
		}
		text = string(data)
	}
	return text, since(start), nil
}

func since(start time.Duration) (ms float64) {
	return float64(clock()-start) / float64(time.Millisecond)
}

// An eventStream reads lines of server-sent events.
type eventStream struct {
	io.Closer
	*bufio.Scanner
}

// watch opens a stream, and reads it up to an event.
func (c *console) watch(target, body, event string, headers ...[2]string) (*eventStream, error) {
	r, err := c.open(target, body, headers...)
	if err != nil {
		return nil, err
	}
	s := &eventStream{r, bufio.NewScanner(r)}
	return s, s.await(event)
}

func (s *eventStream) await(event string) error {
	for s.Scan() {
		if s.Text() == "event: "+event {
			return nil
		}
	}
	return errors.Join(fmt.Errorf("the stream has ended before the event %s", event), s.Err())
}
