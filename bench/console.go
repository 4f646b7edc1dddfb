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
	return withSystems(fs.Args(), func(_ context.Context, systems []*system) error {
		if err := canTry(systems, zooKeeper); err != nil {
			return err
		}
		var all results
		defer all.writeComparison(os.Stdout)
		for _, s := range systems {
			all.systems = append(all.systems, s.name)
			if err := measureConsole(s, size, &all); err != nil {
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
	url    string
	pid    int
	writer *client
}

const wideParent = "/zkb/wide"

func measureConsole(s *system, size consoleSize, all *results) error {
	defer s.stop()
	if err := s.start(1); err != nil {
		return err
	}
	addr, siblings := s.addrs()[0], size.znodes/10
	spec := load.Spec{Workload: "write", Keys: size.znodes - siblings, Dir: wideParent}.WithDefaults()
	fmt.Fprintln(os.Stderr, s.name+": creating the znodes")
	if err := errors.Join(prepare(addr, spec), fill(addr, fillSiblings, spec, siblings)); err != nil {
		return err
	}
	cmd := child(s.ctx, "paddock", "console", "--server", addr, "--listen", "127.0.0.1:0")
	out, err := cmd.StdoutPipe()
	if err != nil {
		return err
	}
	if err := cmd.Start(); err != nil {
		return err
	}
	defer cmd.Wait()
	defer cmd.Process.Kill()
	link, err := bufio.NewReader(out).ReadString('\n')
	if err != nil {
		return fmt.Errorf("the console has printed no link: %w", err)
	}
	c := &console{consoleSize: size, system: s, url: strings.TrimRight(link, "/\n"), pid: cmd.Process.Pid}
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

// open sends a GET, or a POST if there is a body.
func (c *console) open(target, body string) (io.ReadCloser, error) {
	method := http.MethodGet
	if body != "" {
		method = http.MethodPost
	}
	r, err := http.NewRequestWithContext(c.ctx, method, c.url+target, strings.NewReader(body))
	if err != nil {
		return nil, err
	}
	r.Header.Set("Content-Type", "application/json")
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
func (c *console) watch(target, body, event string) (*eventStream, error) {
	r, err := c.open(target, body)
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
