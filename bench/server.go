// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"zkbench/internal/load"
)

// A server is one member of a system. It runs in a process group of its own.
type server struct {
	system  *system
	command []string
	host    host
	port    int       // the first of portsPerServer
	claim   io.Closer // of the ports
	dir     string

	pid     int
	cancel  context.CancelFunc
	exited  chan struct{}
	started time.Duration // by clock
	startup time.Duration // from then until it answered a read
}

func (s *server) file(name string) string { return filepath.Join(s.dir, name) }

// tlsPort follows the admin port.
func (s *server) tlsPort() int { return s.port + 4 }

// adminPort follows the port that a member of an ensemble uses for elections.
func (s *server) adminPort() int { return s.port + 3 }

func (s *server) addr(secure bool) string {
	if secure {
		return load.TLSPrefix + s.at(s.tlsPort())
	}
	return s.at(s.port)
}

func (s *server) at(port int) string { return s.host.ip + ":" + strconv.Itoa(port) }

func (s *server) start() error {
	log, err := os.OpenFile(s.file("log"), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o644)
	if err != nil {
		return err
	}
	defer log.Close()
	ctx, cancel := context.WithCancel(s.system.ctx)
	cmd := child(ctx, slices.Concat(s.host.enter, s.command, []string{s.file("zoo.cfg")})...)
	cmd.Stdout, cmd.Stderr = log, log
	if s.system.largeHeap {
		cmd.Env = append(cmd.Environ(), "APACHE_HEAP=3g")
	}
	s.started = clock()
	err = s.system.disk.start(cmd)
	if err != nil {
		cancel()
		return err
	}
	s.pid, s.cancel, s.exited = cmd.Process.Pid, cancel, make(chan struct{})
	go func() {
		cmd.Wait()
		close(s.exited)
	}()
	return nil
}

// kill sends SIGKILL and waits for the end of the process.
func (s *server) kill() {
	if s.cancel != nil {
		s.cancel()
		<-s.exited
	}
}

// restart starts a killed server on its data and waits until it serves path.
func (s *server) restart(path string) error {
	if err := s.start(); err != nil {
		return err
	}
	return s.awaitRead(path)
}

// awaitRead waits until the server answers a read of path, and sets s.startup. The
// attempts overlap, because a server that is starting may leave one unanswered.
func (s *server) awaitRead(path string) error {
	answered, attempts := make(chan time.Duration, 1), make(chan struct{}, 30)
	for timeout := time.After(2 * patience); ; {
		select {
		case at := <-answered:
			s.startup = at - s.started
			return nil
		case <-s.exited:
			return fmt.Errorf("the server has exited: %s", s.logTail())
		case <-timeout:
			return fmt.Errorf("the server does not serve: %s", s.logTail())
		case <-time.After(max(time.Millisecond, (clock()-s.started)/100)):
		}
		if len(attempts) < cap(attempts) {
			attempts <- struct{}{}
			go func() {
				if at, ok := s.probe(path); ok {
					select {
					case answered <- at:
					default:
					}
				}
				<-attempts
			}()
		}
	}
}

func (s *server) probe(path string) (at time.Duration, ok bool) {
	if s.system.kind == etcd {
		ok = strings.Contains(ask(s.addr(false), "GET /health HTTP/1.0\r\n\r\n"), `"true"`)
		return clock(), ok
	}
	c, err := dial(s.addr(s.system.hasTLS), session{}, time.Second)
	if err != nil {
		return 0, false
	}
	defer c.close()
	ok = c.get(path) == nil
	return clock(), ok
}

// leads reports whether the server takes itself for the leader.
func (s *server) leads() bool {
	if s.system.kind == etcd {
		return etcdLeads(s.system.ctx, s.addr(false))
	}
	return s.field("srvr", "Mode: ") == "leader"
}

func (s *server) zxid() (uint64, error) {
	zxid, err := strconv.ParseUint(s.field("srvr", "Zxid: "), 0, 64)
	if err != nil {
		return 0, fmt.Errorf("the server's zxid: %w", err)
	}
	return zxid, nil
}

// field returns what follows name in its line of the answer to a four-letter word, or "".
func (s *server) field(word, name string) string {
	_, rest, _ := strings.Cut(ask(s.addr(false), word), "\n"+name)
	value, _, _ := strings.Cut(rest, "\n")
	return value
}

func (s *server) logTail() []byte {
	log, _ := os.ReadFile(s.file("log"))
	return log[max(0, len(log)-600):]
}

// diskUsage returns the bytes that the data directory occupies.
func (s *server) diskUsage() (bytes float64, err error) {
	err = filepath.Walk(s.file("data"), func(_ string, info fs.FileInfo, err error) error {
		if err == nil {
			bytes += float64(info.Sys().(*syscall.Stat_t).Blocks * 512)
		}
		return err
	})
	return bytes, err
}
