// SPDX-License-Identifier: Apache-2.0

// Package browse is the API of the pages Tree and History. Its answers are ready to show. It
// changes subtrees through the same code as the commands.
package browse

import (
	"errors"
	"net/http"

	"paddock/internal/ops/history/past"
	"paddock/internal/ops/history/undo"
	"paddock/internal/ops/history/visible"
	"paddock/internal/ops/znodes/subtree"
	"paddock/internal/ops/znodes/value"
	"paddock/internal/sys/memlimit"
	"paddock/internal/web/console/api"
	"paddock/zk"
)

// maxImport bounds a file in bytes. A large one goes to a temporary file.
const maxImport = 256 << 20

// Routes returns the routes of both pages.
func Routes() []api.Route {
	return []api.Route{
		{Pattern: "GET /api/v1/children", Serve: atPath(newLister().listChildren)},
		{Pattern: "GET /api/v1/znode", Serve: atPath(showZnode)},
		{Pattern: "GET /api/v1/owner", Serve: atPath(showOwner)},
		{Pattern: "GET /api/v1/search", Serve: atPath(searchSubtree), Kind: api.Long},
		{Pattern: "GET /api/v1/export", Serve: atPath(exportSubtree), Kind: api.Long},
		{Pattern: "GET /api/v1/moment", Serve: showMoment},
		{Pattern: "GET /api/v1/history", Serve: atPath(listHistory), Kind: api.Long},
		{Pattern: "GET /api/v1/history/diff", Serve: atPath(showChange), Kind: api.Long},
		{Pattern: "GET /api/v1/history/undo-sessions", Serve: atPath(listUndoSessions), Kind: api.Long},
		{Pattern: "POST /api/v1/znode", Serve: withBody(create), Writes: true},
		{Pattern: "PUT /api/v1/znode", Serve: withBody(save), Writes: true, MaxBody: 4 * value.MaxUnpacked},
		{Pattern: "PUT /api/v1/acl", Serve: withBody(saveACL), Writes: true},
		{Pattern: "POST /api/v1/acl/subtree", Serve: withBody(saveSubtreeACL), Writes: true, Kind: api.Long},
		{Pattern: "POST /api/v1/merge/text", Serve: withBody(mergeTexts), Writes: true, MaxBody: 4 * value.MaxUnpacked},
		{Pattern: "POST /api/v1/merge/acl", Serve: withBody(mergeACLs), Writes: true},
		{Pattern: "POST /api/v1/delete", Serve: withBody(deleteSubtree), Writes: true, Kind: api.Long},
		{Pattern: "POST /api/v1/copy", Serve: withBody(copySubtree), Writes: true, Kind: api.Long},
		{Pattern: "POST /api/v1/move", Serve: withBody(moveSubtree), Writes: true, Kind: api.Long},
		{Pattern: "POST /api/v1/import", Serve: withSession(importFile), Writes: true, Kind: api.Long, MaxBody: maxImport,
			Params: []string{"target", "existing", "noAcl", "noCounters", "dropHighCounters", "maxRaise", "prune",
				"dryRun", "fingerprint", "acceptChanges", "limit"}},
		{Pattern: "POST /api/v1/history/undo", Serve: withBody(undoChanges), Writes: true, Kind: api.Long},
		{Pattern: "POST /api/v1/history/undo-transaction", Serve: withBody(undoTransaction), Writes: true,
			Kind: api.Long},
		{Pattern: "POST /api/v1/history/undo-acl", Serve: withBody(undoACL), Writes: true, Kind: api.Long},
		{Pattern: "POST /api/v1/history/restore", Serve: withBody(restoreValue), Writes: true, Kind: api.Long},
	}
}

// A request is a call with its session.
type request struct {
	*api.Call
	client *zk.Client
}

func withSession(serve func(request) error) func(*api.Call) error {
	return func(call *api.Call) error {
		session := call.AuthorSession
		if call.R.Method == http.MethodGet || call.R.Method == http.MethodHead {
			session = call.Session
		}
		c, err := session()
		if err != nil {
			return err
		}
		r := request{call, c}
		return r.ExplainNoAuth(c, explain(serve(r)))
	}
}

func atPath(serve func(r request, path string) error) func(*api.Call) error {
	return withSession(func(r request) error {
		path, err := r.Path()
		if err != nil {
			return err
		}
		return serve(r, path)
	})
}

func withBody[T any](serve func(request, *T) error) func(*api.Call) error {
	return withSession(func(r request) error {
		body := new(T)
		if err := r.Decode(body); err != nil {
			return err
		}
		return serve(r, body)
	})
}

// explain gives the errors of the tools a status, and says what gets past them.
func explain(err error) error {
	as := func(status int, code, hint string) error { return api.Errorf(status, code, "%v", err).WithHint(hint) }
	switch {
	case errors.Is(err, past.ErrNotCovered):
		return as(http.StatusNotFound, "NotCovered", "")
	case errors.Is(err, undo.ErrNothingDeleted):
		return as(http.StatusNotFound, "NothingDeleted", "")
	case errors.Is(err, visible.ErrConflict):
		return as(http.StatusConflict, "Differs", "To discard those later changes, set overwrite.")
	case errors.Is(err, visible.ErrMoved):
		return as(http.StatusConflict, "Moved", "To delete it anyway, set overwrite.")
	case errors.Is(err, visible.ErrOnlyInPart):
		return as(http.StatusConflict, "Refused", "Undo any later changes first, or revert a part with Undo deletions.")
	case errors.Is(err, undo.ErrChangedAgain):
		return as(http.StatusConflict, "Differs",
			"To overwrite the later change, view the znode as it was before and choose Restore this value.")
	case errors.Is(err, visible.ErrUnknownSession):
		return badRequest(err)
	case errors.Is(err, subtree.ErrUnknownList):
		return as(http.StatusConflict, "Refused", api.ListHint+" For an import, also repeat the export.")
	case errors.Is(err, memlimit.ErrLow):
		return as(http.StatusServiceUnavailable, "Unavailable", "Run the console where it has as much memory as a server.")
	case errors.Is(err, subtree.ErrDiffers):
		return as(http.StatusConflict, "Differs", "Choose to keep or to overwrite existing znodes.")
	case errors.Is(err, subtree.ErrHiddenACL), errors.Is(err, subtree.ErrNoACLs):
		return as(http.StatusConflict, "Refused", "Leave the ACLs out.")
	case errors.Is(err, subtree.ErrUnfinished):
		return as(http.StatusConflict, "Refused", "")
	case errors.As(err, new(*subtree.CounterError)):
		return as(http.StatusConflict, "Refused", "To continue, raise the limit, or choose to drop the sequence "+
			"counters that cannot be kept. Their numbers may then repeat, which can lose data.")
	case errors.Is(err, subtree.ErrHiddenProtection):
		return as(http.StatusConflict, "Refused", "Add credentials that have that permission.")
	case errors.As(err, new(*subtree.AnonymousError)):
		return as(http.StatusConflict, "Refused", "Add credentials to this session first. Any identity will do.")
	}
	return err
}

// refusal is for the error of a planner, which has written nothing.
func refusal(err error) error {
	if err = explain(err); api.ErrorOf(err).Status == http.StatusInternalServerError {
		return api.Errorf(http.StatusConflict, "Refused", "%v", err)
	}
	return err
}

// view reads the parameters that say how to show a value.
func (r request) view() (value.View, error) {
	v := value.View{Format: r.Query("format"), Charset: r.Query("charset"), Packing: r.Query("packing")}
	return v, badRequest(v.Check())
}

func badRequest(err error) error {
	if err != nil {
		return api.BadRequest("%v", err)
	}
	return nil
}
