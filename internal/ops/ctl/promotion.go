package ctl

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"testudo/internal/cluster/election/replica"
	"testudo/internal/platform/terminal"
)

// PromotionText shows the state of each member's log, and explains what may be lost if the
// node is promoted by force. s is that node's status.
func PromotionText(s *replica.Status, now time.Time, width int) string {
	var b strings.Builder
	name := printable(s.Name)
	if len(s.Members) == 0 {
		return "!! " + name + " isn't a member. Unless a node that it reaches has the replicated state, a forced promotion\n" +
			"   founds a new cluster from the files in this home. Make sure that no other master runs.\n"
	}
	own, _ := s.Member(s.Name)
	fmt.Fprintf(&b, "%s\nA forced promotion makes %s the only member and the master, "+
		"with the newest log among the nodes that answer.\n",
		logsTable(s.Members, now, width), name)
	var silent, unread, lost []string
	newest := own
	for _, m := range s.Members {
		switch {
		case !m.Reachable:
			silent = append(silent, printable(m.Name))
		case m.LastIndex == 0 && m.State != replica.StateJoining:
			unread = append(unread, printable(m.Name))
		case m.LastIndex == 0:
			lost = append(lost, printable(m.Name))
		case compareLogs(m, newest) > 0 || newest.LastIndex == 0:
			newest = m
		}
	}
	if newest.Name != own.Name {
		fmt.Fprintf(&b, "%s has a newer log, so %s copies it first.\n", printable(newest.Name), name)
	}
	if len(unread) > 0 {
		fmt.Fprintf(&b, " ! The log of %s can't be read, and may be the newest. "+
			"The promotion is refused until that node is repaired or stopped.\n", strings.Join(unread, ", "))
	}
	if len(lost) > 0 {
		fmt.Fprintf(&b, " ! The log of %s was damaged or deleted, and may have been the newest.\n", strings.Join(lost, ", "))
	}
	for _, m := range s.Members {
		if m.MovedTo != "" {
			fmt.Fprintf(&b, " ! %s has moved to %s. Make sure that this is its newest home, and that no copy of it runs at %s.\n",
				printable(m.Name), printable(m.MovedTo), printable(m.Address))
		}
	}
	if len(silent)+len(lost) == 0 {
		return b.String()
	}
	fmt.Fprintf(&b, " ! Keys, groups, files and users that were acknowledged but haven't reached %s will be lost.\n",
		printable(newest.Name))
	if !newest.LastContact.IsZero() {
		fmt.Fprintf(&b, "   Its last contact with a master was at %s.\n", formatMoment(now, newest.LastContact))
	}
	if len(silent) == 0 {
		return b.String()
	}
	fmt.Fprintf(&b, " ! No answer from %s. If a master still runs there, both sides acknowledge changes until they\n"+
		"   meet, and then the changes of the other side are dropped. Make sure that those nodes are stopped.\n"+
		"   If they only have new addresses, give those with --members.\n", strings.Join(silent, ", "))
	return b.String()
}

// compareLogs orders members by how new their logs are.
func compareLogs(a, b replica.Member) int {
	return cmp.Or(cmp.Compare(a.Lineage, b.Lineage), cmp.Compare(a.LastTerm, b.LastTerm), cmp.Compare(a.LastIndex, b.LastIndex))
}

// logsTable lists the members, the newest log first.
func logsTable(members []replica.Member, now time.Time, width int) string {
	members = slices.SortedStableFunc(slices.Values(members), func(a, b replica.Member) int { return compareLogs(b, a) })
	rows := make([][]string, len(members))
	for i, m := range members {
		log, lag := "-", "-"
		if m.Reachable && m.LastIndex > 0 {
			log = fmt.Sprintf("%d (term %d)", m.LastIndex, m.LastTerm)
			lag = strconv.FormatUint(m.Lag, 10)
		}
		rows[i] = []string{m.Name, memberRole(m), log, lag, Ago(now, m.LastContact), memberHealth(m)}
	}
	return terminal.Table([]terminal.Column{
		{Title: "node"},
		{Title: "role"},
		{Title: "last entry", Right: true},
		{Title: "lag", Right: true},
		{Title: "contact", Right: true},
		{Title: "health"},
	}, rows, width)
}
