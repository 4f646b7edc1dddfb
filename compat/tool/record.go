// SPDX-License-Identifier: Apache-2.0

package main

import (
	"archive/tar"
	"bufio"
	"compress/gzip"
	"encoding/hex"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// A record describes the contents of a data directory as its clients saw them. It is a text file next to the
// directory's archive. The tree, in the format of dump, follows these lines:
//
//	session ID PASSWORD PATH   a session that is alive, and its ephemeral znode
//	next PREFIX PATH           the name of the next sequential znode
//	sweep PATH                 an expired znode, which the next sweep deletes
type record struct {
	tree     map[string]string
	sessions []liveSession
	next     [][2]string
	sweep    []string
}

type liveSession struct {
	session
	path string
}

func (r *record) save(file string) error {
	f, err := os.Create(file)
	if err != nil {
		return err
	}
	defer f.Close()
	z, _ := gzip.NewWriterLevel(f, gzip.BestCompression)
	out := bufio.NewWriter(z)
	for _, s := range r.sessions {
		fmt.Fprintf(out, "session %d %x %s\n", s.id, s.passwd, s.path)
	}
	for _, n := range r.next {
		fmt.Fprintf(out, "next %s %s\n", n[0], n[1])
	}
	for _, p := range r.sweep {
		fmt.Fprintf(out, "sweep %s\n", p)
	}
	paths := make([]string, 0, len(r.tree))
	for p := range r.tree {
		paths = append(paths, p)
	}
	slices.Sort(paths)
	for _, p := range paths {
		fmt.Fprintf(out, "%q\t%s\n", p, r.tree[p])
	}
	if err := out.Flush(); err != nil {
		return err
	}
	return z.Close()
}

func readRecord(file string) (*record, error) {
	f, err := os.Open(file)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	z, err := gzip.NewReader(f)
	if err != nil {
		return nil, err
	}
	r := &record{tree: map[string]string{}}
	lines := bufio.NewScanner(z)
	for lines.Scan() {
		if quoted, rest, ok := strings.Cut(lines.Text(), "\t"); ok {
			path, err := strconv.Unquote(quoted)
			if err != nil {
				return nil, fmt.Errorf("%s: %q: %w", file, quoted, err)
			}
			r.tree[path] = rest
			continue
		}
		switch w := strings.Fields(lines.Text()); w[0] {
		case "session":
			id, _ := strconv.ParseInt(w[1], 10, 64)
			passwd, _ := hex.DecodeString(w[2])
			r.sessions = append(r.sessions, liveSession{session{id, passwd}, w[3]})
		case "next":
			r.next = append(r.next, [2]string{w[1], w[2]})
		case "sweep":
			r.sweep = append(r.sweep, w[1])
		}
	}
	return r, lines.Err()
}

// pack archives dir, without the servers' message logs and lock files.
func pack(dir, file string) error {
	f, err := os.Create(file)
	if err != nil {
		return err
	}
	defer f.Close()
	z, _ := gzip.NewWriterLevel(f, gzip.BestCompression)
	t := tar.NewWriter(z)
	err = filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		name, _ := filepath.Rel(dir, path)
		if err != nil || name == "." || strings.HasSuffix(name, ".lock") || strings.HasPrefix(name, "server") {
			return err
		}
		info, err := e.Info()
		if err != nil {
			return err
		}
		h := &tar.Header{Name: filepath.ToSlash(name), Mode: 0o644, Size: info.Size(), ModTime: info.ModTime()}
		if e.IsDir() {
			h.Typeflag, h.Mode, h.Size = tar.TypeDir, 0o755, 0
			return t.WriteHeader(h)
		}
		if err := t.WriteHeader(h); err != nil {
			return err
		}
		content, err := os.ReadFile(path)
		if err == nil {
			_, err = t.Write(content)
		}
		return err
	})
	if err != nil {
		return err
	}
	if err := t.Close(); err != nil {
		return err
	}
	return z.Close()
}

func unpack(file, dir string) error {
	f, err := os.Open(file)
	if err != nil {
		return err
	}
	defer f.Close()
	z, err := gzip.NewReader(f)
	if err != nil {
		return err
	}
	for t := tar.NewReader(z); ; {
		h, err := t.Next()
		if err == io.EOF {
			return nil
		} else if err != nil {
			return err
		}
		path := filepath.Join(dir, filepath.FromSlash(h.Name))
		if h.Typeflag == tar.TypeDir {
			err = os.MkdirAll(path, 0o755)
		} else {
			var content []byte
			if content, err = io.ReadAll(t); err == nil {
				err = os.WriteFile(path, content, 0o644)
			}
		}
		if err != nil {
			return err
		}
	}
}
