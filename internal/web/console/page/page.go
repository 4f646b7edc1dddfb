// SPDX-License-Identifier: Apache-2.0

// Package page holds the files of the console's page. They hold no data, so they need no login.
package page

import (
	"bytes"
	"embed"
	"fmt"
	"html"
	"io/fs"
	"net/http"
	"strings"
)

//go:embed static
var files embed.FS

// Handler serves the files below /static/, and index.html at every other path. The page finds the
// console's root, such as "/" or "/zk/", in its element base.
func Handler(root string) http.Handler {
	index, _ := files.ReadFile("static/index.html")
	index = bytes.Replace(index, []byte(`<base href="/"`), []byte(`<base href="`+html.EscapeString(root)+`"`), 1)
	index = bytes.Replace(index, []byte("<script"), append(preloads(), "<script"...), 1)
	static := http.FileServerFS(files)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasPrefix(r.URL.Path, "/static/") {
			static.ServeHTTP(w, r)
			return
		}
		w.Header().Set("Content-Type", "text/html; charset=utf-8")
		w.Write(index)
	})
}

// preloads names the modules of the first screen. A browser would otherwise find them import by import.
func preloads() (links []byte) {
	for _, dir := range []string{"api", "frame", "lib", "ui", "tree"} {
		names, _ := fs.Glob(files, "static/"+dir+"/*.js")
		for _, name := range names {
			links = fmt.Appendf(links, "<link rel=\"modulepreload\" href=\"%s\" />\n    ", name)
		}
	}
	return links
}
