// SPDX-License-Identifier: Apache-2.0

package config

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"slices"
	"strconv"
	"strings"

	"paddock/internal/consensus/quorum"
	"paddock/internal/data/datadir"
	"paddock/internal/sys/textfile"
)

// isMember reports whether a key belongs in a dynamic file.
func isMember(key string) bool {
	return strings.HasPrefix(key, "server.") || strings.HasPrefix(key, "group.") || strings.HasPrefix(key, "weight.")
}

// membership reads the server lines, of the main file or the dynamic one, and this server's id, and checks that
// they make an ensemble, or a standalone server.
func (l *loader) membership() {
	e := &l.cfg.Ensemble
	var version int64
	lines := slices.DeleteFunc(l.inOrder(), func(s setting) bool { return !isMember(s.key) })
	if e.DynamicConfigFile != "" {
		for _, s := range lines {
			l.refuse(s.origin, s.key, s.value, "belongs into the dynamic file, because dynamicConfigFile is set")
		}
		before := len(l.problems)
		if lines = l.readDynamic(e.DynamicConfigFile); len(l.problems) > before {
			return
		}
		version = dynamicVersion(e.DynamicConfigFile)
		// An epoch in the file name shows that this server was in an ensemble, so starting standalone would cause a split brain.
		if len(lines) == 0 && version>>32 > 0 {
			l.refuse(l.memberOrigin(), "", "", "the dynamic configuration lists no servers: "+
				"copy the file from another member; remove dynamicConfigFile only if this server has left its ensemble")
			return
		}
	}
	before := len(l.problems)
	l.memberLines(lines)
	l.seen(version)
	e.Members.Version = version
	l.readMyID()
	if len(l.problems) > before {
		return // further checks would only repeat the problem
	}
	l.checkGroups()
	l.readMembersFile()
	l.checkRoles()
	l.checkSelf()
	l.checkObserversID(lines)
	l.checkQuorumAuth()
	if l.cfg.Distributed() {
		l.checkDistributed()
		l.checkReach()
	}
	l.checkSecurePort()
	if l.cfg.ClientAddr == "" && l.cfg.Secure.Addr == "" && !l.failed("clientPort") && !l.unreadable() {
		state := "not set"
		if _, ok := l.given("clientPort"); ok {
			state = "0"
		}
		l.warn("%s: clientPort is %s: the server listens for no client", sourceName(l.src), state)
	}
}

// readDynamic reads a dynamic file: server, group and weight lines, nothing else.
func (f *findings) readDynamic(file string) (lines []setting) {
	for _, p := range f.readProperties(file) {
		switch origin := (Origin{file, p.line}); {
		case p.key == "version":
			f.refuse(origin, p.key, p.value,
				"does not belong in a dynamic file: the version is taken from the file name's suffix")
		case !isMember(p.key):
			f.refuse(origin, nameOnly(p.key), mask(p.key, p.value), "does not belong in a dynamic file, which holds server, group and weight lines only")
		default:
			lines = append(lines, setting{key: p.key, value: p.value, origin: origin, replaces: p.replaces})
		}
	}
	return lines
}

// seen reads the membership that was proposed but not committed when the server stopped. It counts in elections
// until a leader commits or drops it. As in Apache's server, it is read only if the members are in a dynamic file.
func (l *loader) seen(committed int64) {
	e := &l.cfg.Ensemble
	if e.DynamicConfigFile == "" || !e.ReconfigEnabled || l.src.File == "" {
		return
	}
	file := nextFile(l.src.File)
	if !isFile(file) {
		return
	}
	var found findings
	c, err := quorum.Parse(found.readMembersText(file))
	l.problems = append(l.problems, found.problems...)
	switch {
	case len(found.problems) > 0:
	case err != nil:
		l.refuse(Origin{File: file}, "", "", err.Error())
	case c.Version > committed:
		e.Seen = c
	}
}

// readMembersText returns a file of members in the form that quorum.Parse reads.
func (f *findings) readMembersText(file string) string {
	var text strings.Builder
	for _, p := range f.readProperties(file) {
		text.WriteString(p.key + "=" + p.value + "\n")
	}
	return text.String()
}

// dynamicVersion returns the hexadecimal suffix of a dynamic file's name, or 0.
func dynamicVersion(file string) int64 {
	v, err := strconv.ParseInt(file[strings.LastIndexByte(file, '.')+1:], 16, 64)
	if err != nil {
		return 0
	}
	return v
}

func (l *loader) memberLines(lines []setting) {
	c := &quorum.Config{}
	l.cfg.Ensemble.Members = c
	seen := map[string]bool{}
	for _, s := range lines {
		family, idText, _ := strings.Cut(s.key, ".")
		id, err := strconv.ParseInt(strings.TrimSpace(idText), 10, 64)
		if err != nil || id < 0 {
			l.refuse(s.origin, s.key, s.value, "the id after the dot is not a number")
			continue
		}
		if name := family + strconv.FormatInt(id, 10); seen[name] {
			l.refuse(s.origin, s.key, s.value, "this id is given twice")
			continue
		} else {
			seen[name] = true
		}
		switch family {
		case "server":
			l.serverLine(s, id)
		case "group":
			members, err := quorum.ParseGroup(s.value)
			if err != nil {
				l.refuse(s.origin, s.key, s.value, err.Error())
				continue
			}
			if c.Groups == nil {
				c.Groups = map[int64][]int64{}
			}
			c.Groups[id] = members
		case "weight":
			w, err := quorum.ParseWeight(s.value)
			if err != nil {
				l.refuse(s.origin, s.key, s.value, err.Error()+hintInline(s.value))
				continue
			}
			if c.Weights == nil {
				c.Weights = map[int64]int64{}
			}
			c.Weights[id] = w
		}
	}
	slices.SortFunc(c.Members, func(a, b quorum.Member) int { return cmp.Compare(a.ID, b.ID) })
}

func (l *loader) serverLine(s setting, id int64) {
	server, err := l.cfg.member(id, s.value)
	if err != nil {
		l.refuse(s.origin, s.key, s.value, err.Error()+hintInline(s.value))
		return
	}
	members := l.cfg.Ensemble.Members
	members.Members = append(members.Members, server)
}

// member parses the value of a server line. It fails if a server with this configuration could not start with it.
func (c *Config) member(id int64, value string) (quorum.Member, error) {
	m, err := quorum.ParseServer(id, value, c.Ensemble.MultiAddress)
	// With reconfig the servers exchange and store sorted lines, so they agree only on that order.
	if err == nil && len(m.Addrs) > 1 && !c.Ensemble.ReconfigEnabled {
		m.LastHost = quorum.LastHost(value)
	}
	if err == nil && c.ExtendedTypes && id > 254 {
		// The id is a byte of each session id, and TTL znodes reserve the value 255.
		err = errors.New("with extendedTypesEnabled a server's id is at most 254")
	}
	return m, err
}

// CheckMembers returns an error if a server with this configuration could not start with the members that a
// reconfig asks for.
func (c *Config) CheckMembers(members *quorum.Config) error {
	for _, m := range members.Members {
		if _, err := c.member(m.ID, m.String()); err != nil {
			return fmt.Errorf("server.%d: %w", m.ID, err)
		}
	}
	return nil
}

// checkGroups checks that each voter is in one group, if there are groups or weights.
func (l *loader) checkGroups() {
	for _, e := range l.cfg.Ensemble.Members.CheckGroups() {
		if e.Group >= 0 {
			l.refuse(l.memberOrigin(), fmt.Sprintf("group.%d", e.Group), "", e.Error())
		} else {
			l.refuse(l.memberOrigin(), fmt.Sprintf("server.%d", e.Server), "", e.Reason)
		}
	}
}

// memberOrigin returns the file that holds the server lines.
func (l *loader) memberOrigin() Origin {
	if f := l.cfg.Ensemble.DynamicConfigFile; f != "" {
		return Origin{File: f}
	}
	return Origin{File: sourceName(l.src)}
}

// MembersSource returns the file that has the server lines of a configuration that was read from a file.
func (c *Config) MembersSource() string { return cmp.Or(c.Ensemble.DynamicConfigFile, c.ConfigFile) }

func (l *loader) checkRoles() {
	e := &l.cfg.Ensemble
	voters, observers := l.cfg.Voters(), len(e.Members.Observers())
	switch {
	case voters == 0 && !e.StandaloneEnabled:
		l.refuseGiven("standaloneEnabled", "needs at least one server line of a participant")
	case voters == 0 && observers > 0:
		l.refuse(l.memberOrigin(), "", "", "there are observers but no participant")
	case voters == 1 && observers > 0 && e.StandaloneEnabled:
		l.refuse(l.memberOrigin(), "", "", "one participant with observers needs standaloneEnabled=false")
	case voters == 2 && e.OraclePath == "" && (e.DesiredMembers == nil || len(e.DesiredMembers.List.Voters()) == 2):
		l.warn("%s: two servers are no safer than one: either failing stops both", l.memberOrigin())
	}
	if e.OraclePath != "" && l.cfg.Distributed() && !e.Members.IsPair() {
		l.warn("%s: oraclePath=%s has no effect: it applies only to an ensemble with exactly two voters and no groups",
			l.cfg.Given["oraclePath"].Origin, e.OraclePath)
	}
}

// readMyID reads the first line of the myid file, if there is one.
func (l *loader) readMyID() {
	if l.cfg.DataDir == "" {
		return
	}
	file := datadir.MyIDPath(l.cfg.DataDir)
	if !isFile(file) {
		return
	}
	id, err := ReadMyID(file)
	if err != nil {
		l.refuseFile(Origin{file, 1}, err.Error(), err)
		return
	}
	l.cfg.Ensemble.ServerID = id
}

// ReadMyID reads a server's id: the first line of the file, a decimal number without blanks around it.
func ReadMyID(file string) (int64, error) {
	data, err := readFile(file)
	if err != nil {
		return 0, withoutPath(err)
	}
	if err := textfile.Check(data); err != nil {
		return 0, err
	}
	line := datadir.WithoutDowngradeGuard(string((&lineScanner{data: data}).natural()))
	id, err := strconv.ParseInt(line, 10, 64)
	if _, marked := strings.CutPrefix(line, textfile.BOM); marked {
		return 0, errors.New("begins with a UTF-8 byte order mark: save it without one")
	}
	if err != nil {
		return 0, fmt.Errorf("%q is not a server id, a decimal number without blanks", printable(line))
	}
	return id, nil
}

// checkSelf compares this server's own line with peerType and the client port, and takes the client address
// from it.
func (l *loader) checkSelf() {
	c := l.cfg
	self, ok := c.Ensemble.Members.Member(c.Ensemble.ServerID)
	if !ok && c.Ensemble.Seen != nil { // the server stopped while it was joining
		if self, ok = c.Ensemble.Seen.Member(c.Ensemble.ServerID); c.ClientAddr != "" {
			self.Client = nil // keep the configured address until it has joined
		}
		if c.Secure.Addr != "" {
			self.Secure = nil
		}
	}
	if desired := c.Ensemble.DesiredMembers; !ok && desired != nil {
		self, ok = desired.OwnLine()
	}
	l.resolveIPv4Only(self)
	peerType, typed := l.given("peerType")
	c.Ensemble.MeantToObserve = strings.EqualFold(peerType, "observer")
	c.Ensemble.Observer = c.Ensemble.MeantToObserve && len(c.Ensemble.Members.Members) > 0
	if !ok {
		return
	}
	if typed && c.Ensemble.MeantToObserve != self.Observer {
		l.warn("%s: peerType=%s differs from the line of server.%d, which wins", c.Given["peerType"].Origin, peerType, self.ID)
	}
	c.Ensemble.Observer = self.Observer
	l.ownSecurePort(self)
	if self.Client == nil {
		if self.Secure != nil && c.ClientAddr != "" {
			l.warn("%s: clientPort=%d accepts plaintext clients, although server.%d names only a TLS port: "+
				"remove clientPort and clientPortAddress, or add the port to that line", c.Given["clientPort"].Origin, c.ClientPort, self.ID)
		}
		return
	}
	if c.ClientAddr != "" && l.chosen["clientPort"].rank != rankFlag && !sameClient(c.ClientPortAddress, c.ClientPort, *self.Client) {
		l.refuseGiven("clientPort", fmt.Sprintf("the client address %s differs from that of server.%d, %s",
			c.ClientAddr, self.ID, self.Client))
		return
	}
	if l.chosen["clientPort"].rank == rankFlag {
		return
	}
	host := c.ownListenHost(*self.Client, c.ClientPortAddress)
	c.ownLine = fmt.Sprintf("server.%d", self.ID)
	c.ClientPort, c.ClientPortAddress = self.Client.Port, host
	c.ClientAddr = net.JoinHostPort(host, strconv.Itoa(self.Client.Port))
}

// checkObserversID refuses an observer whose line, added to a member's file, hides the line of another server.
// The others would take the observer for that server, and drop their election connections to the real one.
func (l *loader) checkObserversID(lines []setting) {
	e := &l.cfg.Ensemble
	self, listed := e.Members.Member(e.ServerID)
	i := slices.IndexFunc(lines, func(s setting) bool { return s.key == fmt.Sprintf("server.%d", e.ServerID) })
	observes := self.Observer || e.MeantToObserve
	if !listed || i < 0 || !observes {
		return
	}
	own := lines[i]
	hidden, err := l.cfg.member(e.ServerID, own.replaces)
	if err == nil && !self.SamePlace(hidden) {
		l.refuse(own.origin, own.key, own.value, fmt.Sprintf("an earlier line gives this id to %s: "+
			"give the observer an id that no member has, here and in myid, or remove the earlier line", hidden))
	}
}

// sameClient reports whether a configured client address matches line. A port without a host matches any host.
func sameClient(host string, port int, line quorum.HostPort) bool {
	if port != line.Port {
		return false
	}
	host = strings.Trim(host, "[]")
	own, err := netip.ParseAddr(host)
	if host == "" || err == nil && own.IsUnspecified() {
		return true
	}
	other, err2 := netip.ParseAddr(line.Host)
	if err != nil || err2 != nil {
		return host == line.Host
	}
	return own == other
}

func (l *loader) checkQuorumAuth() {
	on := func(key string) bool { v, _ := l.given("quorum.auth." + key); return strings.EqualFold(v, "true") }
	for _, need := range [][2]string{{"learnerRequireSasl", "enableSasl"}, {"serverRequireSasl", "enableSasl"},
		{"serverRequireSasl", "learnerRequireSasl"}} {
		if on(need[0]) && !on(need[1]) && !l.failed("quorum.auth."+need[0]) {
			l.refuseGiven("quorum.auth."+need[0], "needs quorum.auth."+need[1]+"=true")
		}
	}
}

// checkDistributed checks the settings that an ensemble requires.
func (l *loader) checkDistributed() {
	c := l.cfg
	if c.Ensemble.InitLimit == 0 && !l.failed("initLimit") {
		l.refuseGiven("initLimit", "must be set for an ensemble")
	}
	if c.Ensemble.SyncLimit == 0 && !l.failed("syncLimit") {
		l.refuseGiven("syncLimit", "must be set for an ensemble")
	}
	c.Ensemble.ConnectToLearnerMasterLimit = cmp.Or(c.Ensemble.ConnectToLearnerMasterLimit, c.Ensemble.InitLimit)
	myid := datadir.MyIDPath(c.DataDir)
	id := c.Ensemble.ServerID
	_, listed := c.Ensemble.Members.Member(id)
	if !listed && c.Ensemble.Seen != nil {
		_, listed = c.Ensemble.Seen.Member(id)
	}
	if !listed && c.Ensemble.DesiredMembers != nil {
		_, listed = c.Ensemble.DesiredMembers.OwnLine()
	}
	if id < 0 && !listed {
		reason := "the file is missing; it holds this server's id, the N of its server.N line"
		_, err := os.Stat(myid)
		if errors.Is(err, os.ErrPermission) {
			reason = plainOS(err)
		}
		l.refuseFile(Origin{File: myid}, reason, err)
		return
	}
	if !listed {
		l.refuse(Origin{File: myid}, "", "", fmt.Sprintf("there is no server.%d line for this server's id in %s", id, l.memberOrigin()))
	}
}

// checkReach warns of addresses that no other machine can connect to. This server may listen on such an address as
// long as the members do not change. A reconfig publishes it to all servers.
func (l *loader) checkReach() {
	e := &l.cfg.Ensemble
	self, _ := e.Members.Member(e.ServerID)
	if e.DesiredMembers != nil {
		self, _ = e.DesiredMembers.OwnLine()
	}
	if (e.ReconfigEnabled || e.DesiredMembers != nil) && self.Reach() == quorum.Nowhere {
		e.ListenOnAllIPs = true // even after a reconfig puts a host name in the line
	}
	if !slices.ContainsFunc(e.Members.Members, func(m quorum.Member) bool { return m.Reach() == quorum.Network }) {
		return // all on one machine
	}
	for _, m := range e.Members.Members {
		why, hint := "no other machine can connect to this address",
			"use a hostname or address that the other servers can reach"
		if m.ID == e.ServerID {
			why = "with reconfigEnabled=true all servers receive this address, and no other machine can connect to it"
			hint += ", and quorumListenOnAllIPs=true if it is to listen on every address"
		}
		if m.Reach() != quorum.Network && (m.ID != e.ServerID || e.ReconfigEnabled) {
			l.warnRoutinely("%s: server.%d=%s: %s: %s", l.memberOrigin(), m.ID, m, why, hint)
		}
	}
}
