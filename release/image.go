// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/opencontainers/go-digest"
	"github.com/opencontainers/image-spec/specs-go"
	oci "github.com/opencontainers/image-spec/specs-go/v1"
)

// imageUser is the user and the group that own the volumes of the official image.
const imageUser = 1000

// Docker refuses a "user:" whose name the image does not know. The official image calls user 1000 zookeeper,
// and Confluent's calls it appuser. The user 1001 of bitnami's image has no name, and so gets group 0, as there.
const (
	imageUsers = `root:x:0:0::/:
zookeeper:x:1000:1000::/:
appuser:x:1000:1000::/:
nobody:x:65534:65534::/:
`
	imageGroups = `root:x:0:
zookeeper:x:1000:
appuser:x:1000:
nobody:x:65534:
nogroup:x:65534:
`
)

// newVolumeMark tells paddock container that a volume at /var/lib/zookeeper has its directories from this image, not from Confluent's.
const newVolumeMark = "var/lib/zookeeper/.paddock.new/"

// A dockerImage is an oci.Image with a health check, for which that format only reserves the name.
type dockerImage struct {
	Created *time.Time `json:"created"`
	oci.Platform
	Config dockerConfig `json:"config"`
	RootFS oci.RootFS   `json:"rootfs"`
}

type dockerConfig struct {
	oci.ImageConfig
	Healthcheck healthCheck
}

type healthCheck struct {
	Test                           []string
	Interval, Timeout, StartPeriod time.Duration
	Retries                        int
}

// health allows ten minutes to load the data, as the manifests do.
var health = healthCheck{[]string{"CMD", "/usr/bin/paddock", "container", "health"}, 10 * time.Second, 10 * time.Second, 10 * time.Minute, 6}

// image writes the image that has only the program.
func (r *release) image(w io.Writer, b *binary) error {
	return r.writeImage(w, b, r.version, r.imageConfig(), imageFiles(b))
}

// writeImage writes an OCI image layout for imageName with a tag.
func (r *release) writeImage(w io.Writer, b *binary, tag string, settings oci.ImageConfig, layers ...[]file) error {
	var l layout
	var blobs []oci.Descriptor
	var blobNames []string
	rootFS := oci.RootFS{Type: "layers"}
	for _, files := range layers {
		var layer bytes.Buffer
		if err := r.writeTar(&layer, files); err != nil {
			return err
		}
		blob := l.blob(oci.MediaTypeImageLayerGzip, gzipped(layer.Bytes()))
		blobs = append(blobs, blob)
		blobNames = append(blobNames, blobName(blob))
		rootFS.DiffIDs = append(rootFS.DiffIDs, digest.FromBytes(layer.Bytes()))
	}
	platform, schema, name := oci.Platform{OS: b.os, Architecture: b.arch}, specs.Versioned{SchemaVersion: 2}, imageName+":"+tag
	config := l.blob(oci.MediaTypeImageConfig, encode(dockerImage{
		Created: &r.time, Platform: platform, Config: dockerConfig{settings, health}, RootFS: rootFS,
	}))
	manifest := l.blob(oci.MediaTypeImageManifest, encode(oci.Manifest{
		Versioned: schema, MediaType: oci.MediaTypeImageManifest, Config: config, Layers: blobs,
	}))
	manifest.Platform = &platform
	fullName := name
	if !strings.Contains(name, "/") {
		fullName = "docker.io/library/" + name // containerd does not expand short names
	}
	manifest.Annotations = map[string]string{oci.AnnotationRefName: tag, "io.containerd.image.name": fullName}
	index := oci.Index{Versioned: schema, MediaType: oci.MediaTypeImageIndex, Manifests: []oci.Descriptor{manifest}}
	l.add(oci.ImageIndexFile, encode(index))
	l.add(oci.ImageLayoutFile, encode(oci.ImageLayout{Version: oci.ImageLayoutVersion}))
	// Docker's own image store reads this file in place of the index.
	l.add("manifest.json", encode([]map[string]any{
		{"Config": blobName(config), "RepoTags": []string{name}, "Layers": blobNames},
	}))
	return r.writeTar(w, l)
}

func imageFiles(b *binary) []file {
	files := []file{{name: "tmp/", mode: 0o1777}, {name: "record/", mode: 0o1777}} // for any --user
	// A tmpfs belongs to root, and gets the mode of its mount point.
	files = append(files, file{name: "conf/", mode: 0o1777, owner: imageUser})
	for _, dir := range []string{"etc/", "usr/", "usr/bin/", "usr/share/", "usr/share/doc/", "usr/share/doc/paddock/",
		"var/", "var/lib/", "opt/", "opt/bitnami/", "opt/bitnami/zookeeper/"} {
		files = append(files, file{name: dir, mode: 0o755})
	}
	files = append(files, file{name: "etc/passwd", mode: 0o644, data: []byte(imageUsers)},
		file{name: "etc/group", mode: 0o644, data: []byte(imageGroups)})
	// A new volume of Docker gets the owner of its mount point. So those of bitnami's and Confluent's images are here too.
	for _, dir := range []string{"data/", "datalog/", "logs/", "bitnami/", "bitnami/zookeeper/", "bitnami/zookeeper/data/",
		"var/lib/zookeeper/", "var/lib/zookeeper/data/", "var/lib/zookeeper/log/", newVolumeMark, "backup/"} {
		files = append(files, file{name: dir, mode: 0o775, owner: imageUser}) // group 0 is that of any --user without a group
	}
	for _, link := range [][2]string{{"usr/bin/zkServer.sh", "paddock"}, {"usr/bin/zkCli.sh", "paddock"},
		{"bin", "usr/bin"}, {"opt/bitnami/zookeeper/bin", "/usr/bin"}} {
		files = append(files, file{name: link[0], mode: 0o777, link: link[1]})
	}
	return append(files, below("usr/", []file{b.program(), b.copyright()})...)
}

func (r *release) imageConfig() oci.ImageConfig {
	const history = "PADDOCK_HISTORY=/tmp/.paddock_history" // the home directory is /, which only root can write
	config := oci.ImageConfig{
		User:         fmt.Sprintf("%d:%[1]d", imageUser),
		Entrypoint:   []string{"/usr/bin/paddock"},
		Cmd:          []string{"container"},
		Env:          []string{"PATH=/usr/bin", "ZOOCFGDIR=/conf", "ZOO_LOG_DIR=/logs", history},
		WorkingDir:   "/",
		ExposedPorts: map[string]struct{}{"2181/tcp": {}, "2888/tcp": {}, "3888/tcp": {}, "8080/tcp": {}},
		Volumes:      map[string]struct{}{"/data": {}, "/datalog": {}, "/logs": {}, "/record": {}},
		Labels: map[string]string{
			oci.AnnotationTitle: "paddock", oci.AnnotationDescription: summary,
			oci.AnnotationVersion: r.version, oci.AnnotationLicenses: license,
		},
	}
	if homePage != "" {
		config.Labels[oci.AnnotationSource] = homePage
	}
	return config
}

// A layout is the files of an image.
type layout []file

func (l *layout) add(name string, data []byte) {
	*l = append(*l, file{name: name, mode: 0o644, data: data})
}

func (l *layout) blob(mediaType string, data []byte) oci.Descriptor {
	d := oci.Descriptor{MediaType: mediaType, Digest: digest.FromBytes(data), Size: int64(len(data))}
	l.add(blobName(d), data)
	return d
}

func blobName(d oci.Descriptor) string { return "blobs/sha256/" + d.Digest.Encoded() }

func encode(v any) []byte {
	data, err := json.Marshal(v)
	if err != nil {
		panic(err)
	}
	return data
}
