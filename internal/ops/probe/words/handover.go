// SPDX-License-Identifier: Apache-2.0

package words

import (
	"context"
	"errors"
	"fmt"
	"strings"
)

// A HandOver is a change of the leader.
type HandOver struct {
	From   string `json:"from"`   // the client port of the old leader
	Leader int64  `json:"leader"` // the id of the new one
	Epoch  int64  `json:"epoch"`
	Answer string `json:"answer"`
}

// HandOver asks the servers in turn until one has handed over. If none has, it returns the
// errors of all that it asked.
func (c Client) HandOver(ctx context.Context, addrs []string) (HandOver, error) {
	var errs []error
	for _, addr := range addrs {
		// A server that hangs does not get the word, which it would carry out when it wakes.
		if _, err := c.Srvr(ctx, addr); err != nil && err != ErrNotServing {
			if err == ErrNotServer {
				err = fmt.Errorf("%s: %w", addr, err)
			}
			errs = append(errs, err)
			continue
		}
		answer, err := c.Ask(ctx, addr, "hand")
		answer = strings.TrimSpace(answer)
		switch {
		case strings.HasPrefix(answer, "handed "):
			h := HandOver{From: addr, Answer: answer}
			fmt.Sscanf(answer, "handed over: server %d %s leads epoch %d", &h.Leader, new(string), &h.Epoch)
			return h, nil
		case err == ErrNoAnswer:
			answer = "no response: this is not paddock, or its version cannot transfer leadership"
		case err == ErrNotAllowed:
			answer = "hand" + notAllowed + " Append hand to 4lw.commands.whitelist in the server's zoo.cfg " +
				"(* does not include it), and restart the server"
		case err == ErrNotServing:
			answer = err.Error()
		case err != nil: // asking another server might hand over twice
			return HandOver{}, errors.Join(append(errs, fmt.Errorf("%w; it may still transfer leadership", err))...)
		}
		if errs = append(errs, fmt.Errorf("%s: %s", addr, answer)); strings.HasPrefix(answer, "failed:") {
			break // likewise
		}
	}
	return HandOver{}, errors.Join(errs...)
}
