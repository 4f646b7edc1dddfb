// SPDX-License-Identifier: Apache-2.0

package admin

import (
	"net/url"

	"paddock/internal/request/pipeline"
)

// resetConnections answers crst.
func (a *Admin) resetConnections() answer {
	a.src.Connections((*pipeline.Client).ResetStats)
	return word("Connection stats reset.\n")
}

// resetStats answers srst.
func (a *Admin) resetStats() answer {
	a.src.Pipeline.ResetTotals()
	a.resetMetrics()
	a.words.Store(0)
	a.answers.Store(0)
	if a.src.Peer != nil {
		a.src.Peer.ResetProposalSizes()
	}
	return word("Server stats reset.\n")
}

func (a *Admin) resetObservers(url.Values) (Object, error) {
	if a.src.Peer != nil {
		a.src.Peer.ResetObservers()
	}
	return nil, nil
}
