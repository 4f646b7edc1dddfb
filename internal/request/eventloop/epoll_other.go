// SPDX-License-Identifier: Apache-2.0

//go:build !linux

package eventloop

import (
	"errors"
	"time"

	"paddock/internal/sys/sock"
)

// epoll cannot be opened on this system, so its methods are never called.
type epoll struct{}

func newEpoll() (*epoll, error) { return nil, errors.ErrUnsupported }

func (*epoll) close()                       {}
func (*epoll) wait() ([]event, bool, error) { return nil, false, errors.ErrUnsupported }
func (*epoll) callTime() time.Duration      { return 0 }
func (*epoll) add(*sock.Reader) error       { return errors.ErrUnsupported }
func (*epoll) rearm(*sock.Reader)           {}
func (*epoll) remove(*sock.Reader)          {}
