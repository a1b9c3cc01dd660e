package forward

import (
	"hash/fnv"
	"io"
	"maps"
	"strconv"
	"strings"

	"testudo/internal/analysis/alerts/alerttopic"
	"testudo/internal/analysis/event"
)

const (
	// maxBreakInsOfSender bounds the different break-ins that one agent or syslog sender reports in an hour.
	// Further ones count as a flood, so they can't delay the break-ins of other senders.
	maxBreakInsOfSender = 100
	// maxBreakIns bounds the memory of breakIns. Once it is full, every further break-in counts as new.
	maxBreakIns = 10_000

	loginAfterGuessing = 40112 // the rule's id, in the shipped rules and in Wazuh's
)

// breakIns remembers the alerts from highLevel on that a destination has received in this hour. It isn't
// saved, so each counts as new once more after a restart. The zero value is empty.
type breakIns struct {
	known    map[uint64]bool
	bySender map[uint64]int
}

// identify returns hashes of the sender, and of what tells a break-in from a repetition: the rule and the
// host, for a login also the client and the account, and for the cluster the problem.
func identify(a *Alert) (sender, breakIn uint64) {
	origin, _, _ := strings.Cut(a.Origin, "->")
	if a.agentID == event.NodeID { // syslog and HTTP senders share the node's id, and differ in their locations
		origin = a.Origin
	}
	parts := []string{origin, a.Device, a.hostname, strconv.Itoa(a.RuleID), strconv.Itoa(a.Level)}
	switch groups := strings.Split(strings.Join(a.Groups, ","), ","); { // alerts.log has them in one string
	case a.HealthField("state") != "":
		parts = append(parts, a.Description)
	case a.RuleID == loginAfterGuessing, alerttopic.HasGroup(groups, "authentication_success"):
		data := a.Tree().Get("data")
		parts = append(parts, a.SrcIP, a.User, data.Get("srcip").Text(), data.Get("dstuser").Text())
	}
	return hashOf(origin), hashOf(parts...)
}

func hashOf(texts ...string) uint64 {
	hash := fnv.New64a()
	_, _ = io.WriteString(hash, strings.Join(texts, "\x00")) // a hash can't fail
	return hash.Sum64()
}

func (b *breakIns) isNew(a *Alert) bool {
	if a.Level < highLevel {
		return false
	}
	sender, breakIn := identify(a)
	return !b.known[breakIn] && b.bySender[sender] < maxBreakInsOfSender
}

func (b *breakIns) add(a *Alert) {
	if len(b.known) >= maxBreakIns || !b.isNew(a) {
		return
	}
	if b.known == nil {
		*b = breakIns{map[uint64]bool{}, map[uint64]int{}}
	}
	sender, breakIn := identify(a)
	b.known[breakIn] = true
	b.bySender[sender]++
}

func (b *breakIns) clone() breakIns { return breakIns{maps.Clone(b.known), maps.Clone(b.bySender)} }
