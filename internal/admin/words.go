// SPDX-License-Identifier: Apache-2.0

package admin

// telnetInterrupt is what a telnet client sends at Ctrl-C. It is a word that
// does nothing.
const telnetInterrupt = "\xff\xf4\xff\xfd"

// FourLetter answers a four-letter word, and returns nil for anything else. The caller must
// close the connection afterwards.
func (a *Admin) FourLetter(name string) []byte {
	cmd, ok := commands[name]
	if !ok && name != telnetInterrupt {
		return nil
	}
	a.words.Add(1)
	a = a.frozen()
	switch {
	case !ok:
		return nil
	case !a.allows(name, cmd.named):
		return []byte(name + " is not executed because it is not in the whitelist.\n")
	case cmd.run == nil:
		return []byte(name + " is not supported by this server yet.\n")
	case !cmd.always && a.mode() == "":
		return []byte(notServing)
	}
	return cmd.run(a).appendText(nil)
}

func (a *Admin) allows(name string, named bool) bool {
	if named {
		return a.src.Config.FourLetterWords.Words[name]
	}
	return a.src.Config.FourLetterWords.Allows(name) || name == "isro" && a.src.Config.ReadOnlyMode
}

// word is an answer without a trailing newline.
type word string

func (w word) appendText(b []byte) []byte { return append(b, w...) }

func (word) fields() Object { return nil }
