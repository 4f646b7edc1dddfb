// SPDX-License-Identifier: Apache-2.0

package admin

import (
	"fmt"
	"io/fs"
	"net/url"
	"os"

	"paddock/internal/data/datadir"
	"paddock/internal/request/pipeline"
	"paddock/internal/sys/vfs"
	"paddock/proto"
)

// unknownSize is reported instead of a size if the directory's disk hangs.
const unknownSize = -1

// dirSizes is the answer to dirs, in bytes.
type dirSizes struct{ Data, Log int64 }

func (a *Admin) directories() answer { return a.dirSizes() }

func (a *Admin) dirSizes() dirSizes {
	return dirSizes{a.sizeOf(a.src.Config.DataDir), a.sizeOf(a.src.Config.DataLogDir)}
}

func (d dirSizes) appendText(b []byte) []byte {
	return fmt.Appendf(b, "datadir_size: %d\nlogdir_size: %d\n", d.Data, d.Log)
}

func (d dirSizes) fields() Object { return Object{{"datadir_size", d.Data}, {"logdir_size", d.Log}} }

// filesDir returns the absolute path of version-2 in dir.
func filesDir(dir string) string { return vfs.Abs(datadir.Files(dir)) }

// sizeOf returns the total size of the files below dir/version-2, which may be a symbolic link, or unknownSize.
// It skips files that it cannot stat.
func (a *Admin) sizeOf(dir string) (bytes int64) {
	if a.diskHangs(dir) {
		return unknownSize
	}
	fs.WalkDir(os.DirFS(datadir.Files(dir)), ".", func(_ string, e fs.DirEntry, err error) error {
		if err != nil {
			return nil
		}
		if info, err := e.Info(); err == nil && info.Mode().IsRegular() {
			bytes += info.Size()
		}
		return nil
	})
	return bytes
}

func (a *Admin) lastSnapshot(url.Values) (Object, error) {
	if a.diskHangs(a.src.Config.DataDir) {
		return nil, errDiskHangs
	}
	zxid, path, err := a.src.LastSnapshot()
	seconds := int64(-1)
	if info, err := os.Stat(path); err == nil {
		seconds = info.ModTime().Unix()
	}
	return Object{{"zxid", fmt.Sprintf("%x", uint64(zxid))}, {"timestamp", seconds}}, err
}

// digestList is the answer to hash.
type digestList []pipeline.Digest

func (a *Admin) digests() answer {
	if !a.Serving() {
		return word(ErrNotServing.Error()) // Apache's server omits the newline here
	}
	return digestList(a.src.Pipeline.DigestChecker().Recorded())
}

func (l digestList) appendText(b []byte) []byte {
	for _, d := range l {
		b = fmt.Appendf(b, "%x: %d\n", uint64(d.Zxid), int64(d.Tree))
	}
	return b
}

func (l digestList) fields() Object {
	var list []Object
	for _, d := range l {
		list = append(list, Object{{"zxid", d.Zxid}, {"digest", int64(d.Tree)}, {"digest_version", proto.DigestVersion}})
	}
	return Object{{"digests", list}}
}
