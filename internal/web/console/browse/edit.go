// SPDX-License-Identifier: Apache-2.0

package browse

import (
	"cmp"
	"errors"
	"net/http"
	"strings"
	"unicode/utf8"

	"paddock/internal/ops/znodes/value"
	"paddock/internal/ops/znodes/znode"
	"paddock/internal/web/console/api"
	"paddock/zk"
)

type creation struct {
	Path       string         `json:"path"`
	Text       *string        `json:"text"`
	View       value.View     `json:"view"`
	ACL        []api.ACLEntry `json:"acl"`
	Sequential bool           `json:"sequential"`
	Container  bool           `json:"container"`
	DryRun     bool           `json:"dryRun"`
}

type created struct {
	Path    string `json:"path"`
	Warning string `json:"warning,omitempty"`
}

func create(r request, b *creation) (err error) {
	v, list := value.Open(nil, b.View), zk.OpenACL
	if err := b.View.Check(); err != nil {
		return badRequest(err)
	}
	problem := ""
	if b.Text != nil {
		problem = v.Problem(b.Path, *b.Text)
		if v, err = v.Edit(*b.Text); err != nil {
			return badRequest(err)
		}
	}
	if b.ACL != nil {
		if list, err = api.ParseACL(b.ACL); err != nil {
			return err
		}
	}
	op := zk.CreateOp(b.Path, v.Data, list, 0)
	switch {
	case b.Sequential && b.Container:
		return api.BadRequest("a container cannot be sequential")
	case b.Sequential:
		op = zk.CreateOp(b.Path, v.Data, list, zk.Sequential)
	case b.Container:
		op = zk.CreateContainerOp(b.Path, v.Data, list)
	}
	if b.DryRun {
		return r.JSON(created{b.Path, problem})
	}
	result, err := r.client.Async(r.Context(), op).Wait()
	if err != nil {
		return err
	}
	return r.Reply(http.StatusCreated, created{result.Path, problem})
}

func (r request) fits(path string, data []byte, list []zk.ACL) error {
	const entryBytes = 12
	size := len(r.client.Chroot()) + len(path) + len(data)
	for _, a := range list {
		size += entryBytes + len(a.Scheme) + len(a.ID)
	}
	return r.Fits(size)
}

// A basis names the znode that a person has read. A version alone would also fit one that was created again.
type basis struct {
	Path   string `json:"path"`
	Czxid  string `json:"cZxid"`
	DryRun bool   `json:"dryRun"`
}

// check returns an error unless the znode is still the same, and has the version that was read.
func (b *basis) check(now zk.Stat, have int32, read *int32) error {
	switch {
	case read == nil || b.Czxid == "":
		return api.BadRequest("a save needs the cZxid and the version that were read")
	case b.Czxid != now.Czxid.String():
		return api.Errorf(http.StatusPreconditionFailed, "BadVersion", "another client has deleted %s and created it again", b.Path)
	case have != *read:
		return api.Errorf(http.StatusPreconditionFailed, "BadVersion", "another client has changed %s from version %d to %d", b.Path, *read, have)
	}
	return nil
}

type edit struct {
	basis
	Version  *int32     `json:"dataVersion"`
	Text     *string    `json:"text"`
	Indented bool       `json:"indented"`
	Null     bool       `json:"null"`
	View     value.View `json:"view"`
	Recreate *original  `json:"recreate"`
}

// dependsOnCharset reports whether the text could be hex as well as text, or has characters beyond ASCII.
// U+FFFD stands for a byte that stays.
func (e *edit) dependsOnCharset() bool {
	beyondASCII := func(r rune) bool { return r >= utf8.RuneSelf && r != utf8.RuneError }
	return e.View.Format == "" || strings.ContainsFunc(*e.Text, beyondASCII)
}

// An original is what a save needs to know of a znode that has been deleted during the edit.
type original struct {
	Data []byte         `json:"dataBase64"`
	ACL  []api.ACLEntry `json:"acl"`
}

type saved struct {
	Diff    value.Diff `json:"diff"`
	Stat    znode.Stat `json:"stat"`
	Warning string     `json:"warning,omitempty"`
}

func save(r request, b *edit) error {
	if b.Null == (b.Text != nil) {
		return api.BadRequest("give either text or null")
	}
	data, stat, err := r.client.Get(r.Context(), b.Path)
	recreates := b.Recreate != nil && errors.Is(err, zk.ErrNoNode)
	var list []zk.ACL
	if recreates {
		data = b.Recreate.Data
		list, err = api.ParseACL(b.Recreate.ACL)
	} else if err == nil {
		err = b.check(stat, stat.Version, b.Version)
	}
	if err := cmp.Or(badRequest(b.View.Check()), err); err != nil {
		return err
	}
	before := value.Open(data, b.View)
	after := value.Open(nil, before.View)
	apply, compare := before.Edit, value.Compare
	if b.Indented {
		apply, compare = before.EditIndented, value.CompareIndented
	}
	if !b.Null {
		if before.NeedsCharset && b.dependsOnCharset() {
			return api.BadRequest("the value may be GBK or Latin-1, so name the charset in the view")
		}
		if after, err = apply(*b.Text); err != nil {
			return badRequest(err)
		}
	}
	if err := r.fits(b.Path, after.Data, list); err != nil {
		return err
	}
	answer := saved{Diff: compare(before, after)}
	if !b.Null {
		answer.Warning = before.Problem(b.Path, *b.Text)
	}
	if b.Indented && answer.Warning != "" && after.Indented() == "" {
		answer.Warning += " The value is therefore stored as typed, instead of being compacted back to one line."
	}
	switch {
	case b.DryRun:
	case recreates:
		_, stat, err = r.client.CreateWithStat(r.Context(), b.Path, after.Data, list, 0)
	case !answer.Diff.Same:
		stat, err = r.client.Set(r.Context(), b.Path, after.Data, stat.Version)
	}
	if err != nil {
		return err
	}
	answer.Stat = znode.StatOf(stat)
	return r.JSON(answer)
}
