package health

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"testudo/internal/cluster/election/replica"
	"testudo/internal/platform/status"
)

// Texts that say what works and what doesn't while there is no master. Enrolment fails
// because it needs a new key, and logins because they need the master's users.
const (
	StillWorks  = "Still works: agents that have a key connect, and their events become alerts."
	DoesNotWork = "Doesn't work: enrolling agents; changing keys, groups, rules or users; logging in to the API."
)

// Election says who the master is, since when and why, as one master-eligible node sees it.
// The commands, /readyz and the web UI all show these texts.
type Election struct {
	// Summary is one or two sentences. It omits the time in Since, so that each caller can
	// format that itself.
	Summary string    `json:"summary"`
	Master  string    `json:"master,omitempty"` // empty if there is none
	Term    uint64    `json:"term"`
	Since   time.Time `json:"since,omitzero"`   // when the master took over, or when it was lost
	Reason  string    `json:"reason,omitempty"` // why the master last changed

	ChangesPossible bool     `json:"changes_possible"`
	Effects         []string `json:"effects,omitempty"` // StillWorks and DoesNotWork, if there is no master
	Remedy          string   `json:"remedy,omitempty"`

	Eligible []string  `json:"eligible,omitempty"` // the members that can be the master
	Warnings []Finding `json:"warnings,omitempty"` // members that the master has trouble with

	witnesses []string
	answering []string // the eligible members that are known to answer
}

// Elector is implemented by the status snapshot (see [status.Publish]) that describes the
// election. The result is nil on a node that takes no part in elections.
type Elector interface {
	Election() *Election
}

// FindElection returns the election that a node's components report, or nil.
func FindElection(components *status.Registry) *Election {
	electors, _ := status.Snapshots[Elector](components)
	return electionOf(electors)
}

func electionOf(electors []Elector) *Election {
	if len(electors) > 0 {
		return electors[0].Election()
	}
	return nil
}

// DescribeElection puts a node's view of the election into words. It returns nil if s is
// nil or the node was removed.
func DescribeElection(s *replica.Status) *Election {
	if s == nil || s.Removed {
		return nil
	}
	e := &Election{Term: s.Term, Since: s.Since, Reason: s.Reason}
	for _, m := range s.Members {
		if m.Witness {
			e.witnesses = append(e.witnesses, m.Name)
			continue
		}
		e.Eligible = append(e.Eligible, m.Name)
		if m.Reachable {
			e.answering = append(e.answering, m.Name)
		}
	}
	switch voters := countVoters(s.Members); {
	case s.Master != "" && s.Majority:
		e.Master, e.ChangesPossible = s.Master, true
		e.Summary = fmt.Sprintf("%s is the master, in election term %d.", s.Master, s.Term)
		if s.Reason != "" {
			e.Summary += " Reason for the last change: " + strings.TrimSuffix(s.Reason, ".") + "."
		}
		e.Warnings = memberWarnings(s)
		return e
	case needsPromotion(s):
		e.Summary = "There is no master within reach, and " + strings.Join(describeMoves(s.Members), ", ") +
			". Moved members may be clones, so they wait for a master or for 'testudo ctl masters promote'."
		e.Remedy = "Start all members. If the others have a master, run 'testudo readdress --master ADDRESS' here. " +
			"Otherwise make sure that no member runs at an old address, " +
			"and run 'testudo ctl masters promote --force' on one node, " +
			"with --members ADDRESS,... for those that it doesn't find. It loses nothing if all answer."
	case s.Suspended:
		e.Summary = s.Name + " takes no part in the election, because it may be a clone or have an outdated log."
		e.Remedy = "If it is a clone, stop it. Otherwise it joins again by itself when there is a master; " +
			"if none can be elected, see 'testudo ctl masters promote --help'."
		return e
	case s.State == replica.StateJoining:
		e.Summary = s.Name + " hasn't joined the master-eligible nodes yet."
		e.Remedy = "Check that a majority of the master-eligible nodes runs, each with its own name and address. " +
			"Nodes under masters in etc/testudo.yaml also need the same etc/masters.key."
		return e
	case s.IsLeftOut():
		e.Summary = s.Name + " takes no part in the election at present, although the others have a master."
		e.Remedy = "Repair this node's problem; it then returns by itself."
		return e
	case s.Majority || countVoting(s.Members) > voters/2:
		e.Summary = "There is no master; the master-eligible nodes are electing one."
		e.Remedy = "Wait a few seconds. If no master is elected, 'testudo ctl masters' shows why."
		if s.Problem != "" {
			e.Remedy = "Repair this node's problem: " + s.Problem + "."
		}
	default:
		e.Summary = fmt.Sprintf("There is no master: %s doesn't reach a majority of the %d voters.", s.Name, voters)
		if own, _ := s.Member(s.Name); voters == 1 && !own.Voter {
			e.Summary = fmt.Sprintf("There is no master, and %s doesn't take over by itself, because it has no vote.", s.Name)
		}
		e.Remedy = "Start the missing nodes or repair the network. " +
			"If they are lost for good or have new addresses, see 'testudo ctl masters promote --help'."
	}
	e.Effects = []string{StillWorks, DoesNotWork}
	return e
}

// IsVacant reports whether the node is a working member and has no master. It returns false
// if e is nil, or if the node is left out of the election and so can't tell.
func (e *Election) IsVacant() bool { return e != nil && len(e.Effects) > 0 }

func countVoters(members []replica.Member) (n int) {
	for _, m := range members {
		if m.Voter {
			n++
		}
	}
	return n
}

// countAnswering returns the number of voters that are known to answer.
func countAnswering(members []replica.Member) int {
	return countVoters(slices.DeleteFunc(slices.Clone(members), func(m replica.Member) bool { return !m.Reachable }))
}

// countVoting is like countAnswering, without the voters that wait to be admitted again.
func countVoting(members []replica.Member) int {
	isJoining := func(m replica.Member) bool { return m.State == replica.StateJoining }
	return countAnswering(slices.DeleteFunc(slices.Clone(members), isJoining))
}

// needsPromotion reports whether members have moved, and too few others answer for an election.
func needsPromotion(s *replica.Status) bool {
	hasMoves := len(describeMoves(s.Members)) > 0
	canElect := countVoting(s.Members) > countVoters(s.Members)/2
	return hasMoves && !canElect && !s.Majority && !s.OthersLed
}

func describeMoves(members []replica.Member) (moves []string) {
	for _, m := range members {
		if m.MovedTo != "" {
			moves = append(moves, m.Name+" is now at "+m.MovedTo)
		}
	}
	return moves
}

// memberWarnings returns a finding for each member that doesn't answer the master or has a
// problem. Only the master has such findings, because other nodes don't track the members'
// health.
func memberWarnings(s *replica.Status) (warnings []Finding) {
	if s.State != replica.StateMaster {
		return nil
	}
	isLastMajority := countAnswering(s.Members) == countVoters(s.Members)/2+1
	for _, m := range s.Members {
		switch {
		case m.Name == s.Name: // skip this node: it reports its own problems as health conditions
		case !m.Reachable:
			f := Declared(NodeDown, Finding{
				Node:  m.Name,
				Since: optionalTime(m.LastContact),
				Text:  fmt.Sprintf("%s %s (%s) doesn't answer the master.", memberKind(m), m.Name, m.Address),
				Remedy: fmt.Sprintf("Start it or repair the network. If it has left for good, run 'testudo ctl forget %s'; "+
					"with the shared key, first 'testudo ctl masters remove %[1]s'.", m.Name),
			})
			if isLastMajority && m.Voter {
				f.Text += " If one more voter fails, there is no master."
			}
			warnings = append(warnings, f)
		case m.Ailment.Name != "":
			warnings = append(warnings, ailmentOf(m))
		case m.Trouble() != "":
			warnings = append(warnings, MemberTrouble(m))
		case !m.Voter && len(s.Members) > 2:
			warnings = append(warnings, Declared(MemberUnwell, Finding{
				Node:   m.Name,
				Text:   m.Name + " doesn't vote yet, because it is still catching up.",
				Remedy: "Wait; 'testudo ctl masters' shows its lag.",
			}))
		}
	}
	return warnings
}

// ailmentOf returns the finding for a member's critical condition.
func ailmentOf(m replica.Member) Finding {
	a := m.Ailment
	f := FindingOf(status.Condition{Name: a.Name, Title: a.Title, Detail: a.Detail, Remedy: a.Remedy, Severity: Critical})
	f.Node = m.Name
	f.Text = onNode(m.Name) + f.Text
	return f
}

// MemberTrouble returns the finding about a member that answers, but isn't well.
func MemberTrouble(m replica.Member) Finding {
	text := fmt.Sprintf("%s %s has a problem: %s", memberKind(m), m.Name, m.Problem)
	if m.Problem == "" {
		text = fmt.Sprintf("%s %s isn't ready: %s", memberKind(m), m.Name, m.NotReady)
	}
	return Declared(MemberUnwell, Finding{
		Node:   m.Name,
		Text:   sentence(text),
		Remedy: fmt.Sprintf("See the log of %s.", m.Name),
	})
}

func memberKind(m replica.Member) string {
	switch {
	case m.Witness:
		return "The witness"
	case m.State == replica.StateMaster:
		return "The master"
	}
	return "The standby"
}

// Findings returns the election as findings: first who the master is, then the warnings.
// e may be nil.
func (e *Election) Findings() []Finding {
	if e == nil {
		return nil
	}
	f := Finding{Severity: Note, Text: e.Summary, Since: optionalTime(e.Since), Remedy: e.Remedy}
	switch {
	case e.IsVacant():
		f = Declared(NoMaster, f)
		f.Text += " " + strings.Join(e.Effects, " ")
	case !e.ChangesPossible:
		f = Declared(leftOut, f)
	}
	findings := append([]Finding{f}, e.Warnings...)
	for i := range findings {
		findings[i].Election = true
	}
	return findings
}

// isPartOfElection reports whether an Election already covers a health condition, so that a
// caller that shows both can skip the condition.
func isPartOfElection(c status.Condition) bool {
	return c.Name == replica.ConditionNoMaster.Name || c.Name == replica.ConditionMemberDown.Name
}

// CheckMemberCount returns a warning if a cluster with this number of members, witnesses
// included, tolerates fewer failures than an operator may expect. ok is true if there is
// nothing to warn about.
func CheckMemberCount(members int) (f Finding, ok bool) {
	const addOne = "Add a master-eligible node with 'testudo ctl masters add NAME' on the master, or invite one or a witness; see 'testudo ctl invite --help'."
	f.Severity, f.Remedy = Warning, addOne
	switch {
	case members == 1:
		f.Text = "There is only one master-eligible node, so no other can take over."
	case members == 2:
		f.Text = "With two members, no node takes over by itself: " +
			"if the master fails, an operator must promote a node, or repair the master."
	case members > 0 && members%2 == 0:
		f.Text = fmt.Sprintf("%d members tolerate no more failures than %d, and have no master if the network splits them evenly.", members, members-1)
		f.Remedy = "Add a member or remove one with 'testudo ctl masters'."
	default:
		return Finding{}, true
	}
	return f, false
}
