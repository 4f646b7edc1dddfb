// SPDX-License-Identifier: Apache-2.0

package admin

import (
	"errors"
	"fmt"
	"net/url"
	"strconv"
)

// traceMask is the answer to gtmk and stmk. It selects what Apache's server logs at the level
// TRACE. paddock has no such level, so it only keeps the mask.
type traceMask int64

const defaultTraceMask = 306

func (a *Admin) getTraceMask() answer { return traceMask(a.traceMask.Load()) }

func (m traceMask) appendText(b []byte) []byte { return strconv.AppendInt(b, int64(m), 10) }

func (m traceMask) fields() Object { return Object{{"tracemask", m}} }

var errNoMask = errors.New("setTraceMask requires long traceMask argument")

func (a *Admin) setTraceMask(params url.Values) (Object, error) {
	if !params.Has("traceMask") {
		return nil, errNoMask
	}
	mask, err := strconv.ParseInt(params.Get("traceMask"), 10, 64)
	if err != nil {
		return nil, fmt.Errorf("%w, got %s", errNoMask, params.Get("traceMask"))
	}
	a.traceMask.Store(mask)
	return traceMask(mask).fields(), nil
}
