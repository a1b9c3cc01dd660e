package health

import (
	"fmt"
	"slices"
	"strings"

	"testudo/internal/cluster/transport/member"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/wazuhversion"
)

// VersionSnapshot shows in /status where a node's version comes from.
type VersionSnapshot struct {
	Source     wazuhversion.Source  `json:"version_source"`
	Stored     wazuhversion.Release `json:"stored_version"`
	HeldBackBy []member.Peer        `json:"version_held_back_by,omitempty"`
	Rise       member.Rise          `json:"version_rise,omitzero"`

	choice     wazuhversion.Choice
	older      []member.Peer // see member.Master.OlderWorkers
	longHashes []member.Peer // see member.Master.WorkersWithLongHashes
}

// Version returns the state of a node's version. master is nil on a worker.
func Version(c *wazuhversion.Chooser, master *member.Master) VersionSnapshot {
	choice := c.Choice()
	s := VersionSnapshot{Source: choice.Source, Stored: c.Stored.Get(), choice: choice}
	if master != nil {
		s.HeldBackBy, s.Rise, s.older = master.HeldBackBy(), master.PendingRise(), master.OlderWorkers()
		s.longHashes = master.WorkersWithLongHashes()
	}
	return s
}

// MisfitFinding returns the finding for a version mismatch.
func MisfitFinding(m wazuhversion.Misfit) Finding {
	f := Finding{Severity: Note, Version: true, Text: sentence(m.Text), Remedy: sentence(m.Remedy)}
	if m.Harmless {
		return f
	}
	return Declared(versionMisfit, f)
}

func (s VersionSnapshot) findings() (list []Finding) {
	c := s.choice
	if c.Master != (wazuhversion.Release{}) && !c.Refused {
		f := Finding{Severity: Note, Version: true, Text: fmt.Sprintf("It presents version %s, and its master presented %s when it connected; that works.", c.Presented, c.Master)}
		if c.IsFixed() {
			f.Remedy = "To follow the master, set version in etc/testudo.yaml to auto, and restart the node."
		}
		list = append(list, f)
	}
	// Don't mention a refusal here: the finding about the connection already reports it.
	c.Refused = false
	if c.RefusedName == c.Worker {
		c.Worker = ""
	}
	for _, m := range c.Misfits() {
		list = append(list, MisfitFinding(m))
	}
	if s.Rise.Worker != "" {
		text, remedy := s.Rise.Describe()
		list = append(list, MisfitFinding(wazuhversion.Misfit{Text: text, Remedy: remedy}))
	}
	if len(s.HeldBackBy) > 0 {
		list = append(list, heldBack(c.Presented, s.HeldBackBy))
	}
	if len(s.older) > 0 {
		text, remedy := member.DescribeOlder(listPeers(s.older), c.Presented)
		list = append(list, MisfitFinding(wazuhversion.Misfit{Text: text, Remedy: remedy, Harmless: true}))
	}
	if len(s.longHashes) > 0 {
		list = append(list, longHashesAt(listPeers(s.longHashes)))
	}
	return list
}

// longHashesAt returns the warning about Wazuh nodes that name the directories in var/multigroups
// in another way than Testudo does.
func longHashesAt(nodes string) Finding {
	return MisfitFinding(wazuhversion.Misfit{
		Text: "agents with several groups can miss changes of their groups' files, because Wazuh 4.14.10 and later " +
			"name these files in another way than Testudo does: " + nodes,
		Remedy: "give each agent only one group until all nodes run Testudo",
	})
}

func heldBack(own wazuhversion.Release, by []member.Peer) Finding {
	f := Finding{Severity: Note, Version: true, Remedy: "It rises once these workers are upgraded; on a Testudo worker, set version in etc/testudo.yaml to auto."}
	if i := slices.IndexFunc(by, func(p member.Peer) bool { return p.Absent }); i >= 0 {
		f.Remedy = fmt.Sprintf("%s If %s has left permanently, run 'testudo ctl forget %[2]s'.", f.Remedy, by[i].Name)
	}
	f.Text = fmt.Sprintf("Some workers are newer, but the cluster's version stays %s because of %s.", own, listPeers(by))
	return f
}

// listPeers returns the names and versions of the first maxLost workers.
func listPeers(peers []member.Peer) string {
	names := make([]string, 0, maxLost+1)
	for _, p := range peers[:min(len(peers), maxLost)] {
		state := p.Version.String()
		if p.Absent {
			state += ", absent"
		}
		names = append(names, fmt.Sprintf("%s (%s)", p.Name, state))
	}
	if len(peers) > maxLost {
		names = append(names, fmt.Sprint(len(peers)-maxLost, " more"))
	}
	return strings.Join(names, ", ")
}

// refusalAdvice returns the error number of a refusal, and what to do about it.
func refusalAdvice(r member.Refusal) (errcode.Code, string) {
	if _, remedy, ok := member.SplitRefusal(r.Numbered); ok {
		return 0, remedy
	}
	code, advice := codeAndAdvice(r.Numbered)
	if code == errcode.WrongVersion {
		advice = "This master accepts " + wazuhversion.SupportedRange + ". Install one of them on that node; if it runs Testudo, set version in its etc/testudo.yaml to auto."
	}
	return code, advice
}
