// SPDX-License-Identifier: Apache-2.0

package shell

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"paddock/internal/ops/znodes/subtree"
	"paddock/proto"
	"paddock/zk"
)

// errorText returns the lines that zkCli prints for an error.
func errorText(err error) []string {
	if e, ok := errors.AsType[multiError](err); ok {
		return append(errorText(e.error), e.outcome)
	}
	if e, ok := errors.AsType[*subtree.ForbiddenError](err); ok {
		lines := errorText(e.Unwrap())
		for _, reason := range e.Reasons {
			lines = append(lines, oneLine(reason))
		}
		return append(lines, "Nothing was written.")
	}
	if bad, ok := errors.AsType[*zk.PathError](err); ok {
		return []string{bad.Reason}
	}
	e, ok := errors.AsType[*zk.Error](err)
	if !ok || e.Code == proto.OK {
		switch {
		case errors.Is(err, context.Canceled):
			return []string{"interrupted"}
		case errors.Is(err, subtree.ErrUnlisted):
			return []string{"Some of the subtree could not be listed!"}
		case errors.Is(err, subtree.ErrUndeleted):
			return []string{"Failed to delete some node(s) in the subtree!"}
		}
		return []string{err.Error()}
	}
	if large, ok := errors.AsType[*zk.ReplyTooLargeError](err); ok {
		return []string{fmt.Sprintf("The response is too large: %s: %v. To accept it set JVMFLAGS=-Djute.maxbuffer=%d", e.Path, large, large.Size)}
	}
	switch e.Code {
	case zk.ErrNoNode:
		return []string{"Node does not exist: " + e.Path}
	case zk.ErrNodeExists:
		return []string{"Node already exists: " + e.Path}
	case zk.ErrNotEmpty:
		return []string{"Node not empty: " + e.Path}
	case zk.ErrNoChildrenForEphemeral:
		return []string{"Ephemerals cannot have children: " + e.Path}
	case zk.ErrNotReadOnly:
		return []string{"Not a read-only call: " + e.Path}
	case zk.ErrInvalidACL:
		return []string{keeperCode(e), "Acl is not valid : " + e.Path}
	case zk.ErrNoAuth:
		return []string{"Insufficient permission : " + e.Path}
	case zk.ErrBadArguments:
		if e.Cause != nil {
			return []string{"Arguments are not valid : " + e.Path + " (" + e.Cause.Error() + ")"}
		}
		return []string{"Arguments are not valid : " + e.Path}
	case zk.ErrBadVersion:
		return []string{"version No is not valid : " + e.Path}
	case proto.ErrNewConfigNoQuorum:
		return []string{keeperCode(e), "No quorum of new config is connected and up-to-date with the leader of last " +
			"committed config - try invoking reconfiguration after new servers are connected and synced"}
	case zk.ErrQuotaExceeded:
		return []string{"Quota has exceeded : " + e.Path}
	}
	if e.Cause != nil {
		return []string{keeperCode(e) + " (" + e.Cause.Error() + ")"}
	}
	return []string{keeperCode(e)}
}

// keeperNames are the codes as the Java client names them in its messages.
var keeperNames = map[proto.Code]string{
	proto.ErrSystem: "SystemError", proto.ErrRuntimeInconsistency: "RuntimeInconsistency",
	proto.ErrDataInconsistency: "DataInconsistency", proto.ErrConnectionLoss: "ConnectionLoss",
	proto.ErrMarshalling: "MarshallingError", proto.ErrUnimplemented: "Unimplemented",
	proto.ErrOperationTimeout: "OperationTimeout", proto.ErrBadArguments: "BadArguments",
	proto.ErrNewConfigNoQuorum: "NewConfigNoQuorum", proto.ErrReconfigInProgress: "ReconfigInProgress",
	proto.ErrNoNode: "NoNode", proto.ErrNoAuth: "NoAuth", proto.ErrBadVersion: "BadVersion",
	proto.ErrNoChildrenForEphemeral: "NoChildrenForEphemerals", proto.ErrNodeExists: "NodeExists",
	proto.ErrNotEmpty: "Directory not empty", proto.ErrSessionExpired: "Session expired",
	proto.ErrInvalidCallback: "Invalid callback", proto.ErrInvalidACL: "InvalidACL", proto.ErrAuthFailed: "AuthFailed",
	proto.ErrSessionMoved: "Session moved", proto.ErrNotReadOnly: "Not a read-only call",
	proto.ErrEphemeralOnLocal: "Ephemeral node on local session", proto.ErrNoWatcher: "No such watcher",
	proto.ErrReconfigDisabled:  "Reconfig is disabled",
	proto.ErrSessionClosedSASL: "Session closed because client failed to authenticate",
	proto.ErrQuotaExceeded:     "Quota has exceeded", proto.ErrThrottled: "Op throttled due to high load",
}

func keeperCode(e *zk.Error) string {
	s := "KeeperErrorCode = " + cmp.Or(keeperNames[e.Code], fmt.Sprintf("Unknown error %d", int32(e.Code)))
	if e.Path != "" {
		s += " for " + e.Path
	}
	return s
}
