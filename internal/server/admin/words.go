// SPDX-License-Identifier: Apache-2.0

package admin

import "encoding/binary"

// telnetInterrupt is what a telnet client sends at Ctrl-C. It is a word that
// does nothing.
const telnetInterrupt = "\xff\xf4\xff\xfd"

// WordArgument returns how many bytes follow a word: the mask, after stmk. A word that the
// whitelist lacks is refused without waiting for them.
func (a *Admin) WordArgument(name string) int {
	if name == "stmk" && a.allows(name, false) {
		return 8
	}
	return 0
}

// FourLetter answers a four-letter word that is followed by its argument, and returns nil for
// anything else. The caller must close the connection afterwards.
func (a *Admin) FourLetter(request string) []byte {
	name := request[:min(4, len(request))]
	cmd, argument := commands[name], request[len(name):]
	if cmd.run == nil && name != telnetInterrupt || len(argument) != a.WordArgument(name) {
		return nil
	}
	a.words.Add(1)
	defer a.answers.Add(1)
	a = a.frozen()
	a.onClientPort = true
	switch {
	case cmd.run == nil:
		return nil
	case !a.allows(name, cmd.named):
		return []byte(name + " is not executed because it is not in the whitelist.\n")
	case cmd.leaderless&asWord == 0 && !a.Serving() && !a.answersShut(name):
		if name == "mntr" && a.staysOut() {
			return metrics{{"paddock_stays_out", 1}}.appendText([]byte(notServing))
		}
		return []byte(notServing)
	case argument != "":
		a.traceMask.Store(int64(binary.BigEndian.Uint64([]byte(argument))))
	}
	return cmd.run(a).appendText([]byte{})
}

func (a *Admin) allows(name string, named bool) bool {
	if named {
		return a.src.Config.FourLetterWords.Words[name]
	}
	forStatus := name == "redy" || name == "lnge" || name == "link"
	return a.src.Config.FourLetterWords.Allows(name) || forStatus || name == "isro" && a.src.Config.ReadOnlyMode
}

// word is a fixed text. The admin server omits it.
type word string

func (w word) appendText(b []byte) []byte { return append(b, w...) }

func (word) fields() Object { return nil }
