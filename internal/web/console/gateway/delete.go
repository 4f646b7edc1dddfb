// SPDX-License-Identifier: Apache-2.0

package gateway

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"paddock/internal/ops/progress"
	"paddock/internal/ops/znodes/subtree"
	"paddock/internal/web/console/api"
	"paddock/zk"
)

const deleteBatch = 1000 // znodes in one transaction

// maxDeleted limits the znodes of one call, whose paths the console must hold. Only tests change it.
var maxDeleted = 100_000

func kindOfDelete(c *api.Call) api.Kind {
	if c.Query("recursive") == "true" {
		return api.Long
	}
	return api.Quick
}

func remove(r request) error {
	version, err1 := r.version()
	recursive, err2 := r.Bool("recursive")
	err := cmp.Or(err1, err2)
	switch {
	case err != nil:
	case !recursive:
		err = r.client.Delete(r.Context(), r.path, version)
	case version != zk.AnyVersion:
		err = api.BadRequest("%s cannot be deleted recursively with a version check", r.path)
	default:
		err = removeSubtree(r)
	}
	if err != nil {
		return err
	}
	return r.Reply(http.StatusNoContent, nil)
}

func removeSubtree(r request) error {
	if err := r.Only("recursive", "session", "version", "callback"); err != nil { // no program for Apache's gateway gets here
		return err
	}
	if r.path == "/" || strings.HasPrefix(r.client.Chroot()+r.path+"/", "/zookeeper/") { // an empty variable in a script gives the first
		return api.BadRequest("%s cannot be deleted", r.path)
	}
	if r.Ensemble.Before(r.client, 6) {
		return api.Errorf(http.StatusNotImplemented, "Unimplemented",
			"cannot delete %s recursively: this server does not support counting its descendants first", r.path).
			WithHint("Use ZooKeeper 3.6 or later, or deleteall in paddock cli.")
	}
	below, err := r.client.AllChildrenNumber(r.Context(), r.path)
	if err != nil {
		return err
	}
	if below >= maxDeleted {
		return api.TooLarge("%s has %d znodes, and one request deletes at most %d", r.path, below+1, maxDeleted).
			WithHint("Use deleteall in paddock cli.")
	}
	r.Subject = r.path
	ctx, stop := context.WithCancelCause(context.WithoutCancel(r.Context())) // at the first refusal, but not if the caller leaves
	defer stop(nil)
	deleted, err := subtree.DeleteAll(ctx, r.Site(r.client), r.path, deleteBatch, progress.None, stop)
	if err == nil {
		return nil
	}
	e := api.ErrorOf(cmp.Or(context.Cause(ctx), err))
	if refusal, ok := errors.AsType[*subtree.ForbiddenError](err); ok { // Apache's message names only the path
		e.Hint = fmt.Sprintf("Nothing was deleted: %s.", strings.Join(refusal.Reasons, "; "))
	}
	if deleted > 0 {
		e.Hint = fmt.Sprintf("%d other znodes were deleted.", deleted)
	}
	return e
}
