package doctor

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"

	"testudo/internal/cluster/election/findmaster"
	"testudo/internal/cluster/election/masterport"
	"testudo/internal/cluster/election/replica"
	"testudo/internal/cluster/exchange/health"
	"testudo/internal/cluster/transport/member"
	"testudo/internal/installation/config"
	"testudo/internal/installation/identity"
	"testudo/internal/installation/layout"
	"testudo/internal/node/failover"
	"testudo/internal/ops/ctl"
)

// masters checks the election of the master. It examines only a master-eligible node.
func (x *exam) masters(ctx context.Context) {
	if !x.eligible {
		return
	}
	var s *replica.Status
	if x.answers() {
		asking, cancel := context.WithTimeout(ctx, x.timeout)
		report, err := x.client.Masters(asking, failover.Request{Op: failover.OpStatus})
		cancel()
		if err != nil {
			x.fail("See logs/cluster.log, then restart the node.", "The node doesn't report on the election: %s.", err)
		}
		s = report.Replica
	}
	x.mastersKey()
	election := health.DescribeElection(s)
	if election == nil {
		x.ownEntry(s != nil)
		return
	}
	x.addFinding(election.Findings()[0]) // the verdict has the warnings about members
	if len(s.Members) == 0 {
		return
	}
	if f, ok := health.CheckMemberCount(len(s.Members)); !ok {
		x.addFinding(f)
	}
	x.compareList(s.Members)
	if s.State != replica.StateMaster { // on the master, other findings already report these members
		x.unwellMembers(s.Members, election.ChangesPossible)
	}
	if election.ChangesPossible {
		x.compareEnrolment(ctx, s.Members)
	}
}

// mastersKey checks that the masters' key is usable. The "files" check tests its mode.
func (x *exam) mastersKey() {
	switch _, err := masterport.ReadKey(filepath.Join(x.Home, layout.MastersKey)); {
	case identity.Exists(x.Home): // the node votes with its certificate
	case errors.Is(err, fs.ErrNotExist):
		x.fail("Copy it from another master-eligible node, with the same owner and mode.",
			"%s is missing, and a master-eligible node doesn't start without it.", layout.MastersKey)
	case errors.Is(err, fs.ErrPermission): // the "files" check reports it
	case err != nil:
		x.fail("Copy it from another master-eligible node.", "%s isn't a key of 64 hexadecimal digits.", layout.MastersKey)
	default:
		x.fine("%s has the right form.", layout.MastersKey)
	}
}

// ownEntry checks the list of masters in testudo.yaml. It is for a node that is stopped or
// was removed, and so can't report the actual members.
func (x *exam) ownEntry(removed bool) {
	if _, listed := x.cfg.OwnMasterEntry(); !listed {
		return
	}
	if removed {
		x.warn("Delete its entry, and run 'testudo ctl masters disable'. "+
			"To add it again, run 'testudo ctl masters add "+x.Node+"' on the master.",
			"This node was removed from the election, but %s still lists it.", layout.Settings)
	} else if f, ok := health.CheckMemberCount(len(x.cfg.Testudo.Masters)); !ok {
		x.addFinding(f)
	}
}

// compareList compares the list in testudo.yaml, if there is one, with the real members.
func (x *exam) compareList(members []replica.Member) {
	list := x.cfg.Testudo.Masters
	if len(list) == 0 {
		return
	}
	var differences []string
	for _, m := range members {
		switch i := slices.IndexFunc(list, func(e config.MasterEntry) bool { return e.Name == m.Name }); {
		case i < 0:
			differences = append(differences, m.Name+" isn't listed")
		case list[i].Address != m.Address:
			differences = append(differences, fmt.Sprintf("%s is at %s, not %s", m.Name, m.Address, list[i].Address))
		case list[i].Witness && !m.Witness:
			differences = append(differences, m.Name+" isn't a witness")
		case m.Witness && !list[i].Witness:
			differences = append(differences, m.Name+" is a witness")
		}
	}
	for _, e := range list {
		if !slices.ContainsFunc(members, func(m replica.Member) bool { return m.Name == e.Name }) {
			differences = append(differences, e.Name+" isn't a member")
		}
	}
	if len(differences) > 0 {
		x.warn("Start the listed nodes that should join, and correct the list: "+
			"a node that loses its state finds the others through it.",
			"The list of masters in %s differs from the members: %s.", layout.Settings, strings.Join(differences, "; "))
	}
}

func (x *exam) unwellMembers(members []replica.Member, hasMaster bool) {
	for _, m := range members {
		if !m.Reachable {
			x.warn("Start it or repair the network; 'testudo ctl masters' shows all members.",
				"The member %s (%s) doesn't answer this node.", m.Name, m.Address).
				about(m.Name, health.NodeDown.Name)
		} else if m.Name != x.Node && m.Trouble() != "" && !hasMaster {
			x.addFinding(health.MemberTrouble(m))
		}
	}
}

// compareEnrolment warns about members whose enrolment settings differ from this node's.
// Only nodes that follow share these settings; on others a failover would change who may enrol.
func (x *exam) compareEnrolment(ctx context.Context, members []replica.Member) {
	ctx, cancel := context.WithTimeout(ctx, x.timeout)
	defer cancel()
	own, err := x.client.EnrolmentSettings(ctx, x.Node)
	if err != nil {
		return // the "enrolment" and "node" checks report on this node
	}
	var equal []string
	for _, m := range members {
		if m.Name == x.Node || m.Witness || !m.Reachable {
			continue
		}
		other, err := x.client.EnrolmentSettings(ctx, m.Name)
		switch differences := own.Differences(other); {
		case err != nil:
			x.warn("Check that it is connected, and that <auth> is enabled in its "+config.ConfPath+".",
				"%s doesn't tell its enrolment settings: %s.", m.Name, err)
		case len(differences) > 0:
			x.warn("Set "+config.FollowSetting+" to true in "+layout.Settings+" of all master-eligible nodes, "+
				"and look for <auth> in their "+layout.Overrides+".",
				"Enrolment on %s differs from this node's in %s, so a change of master may change who gets a key.",
				m.Name, strings.Join(differences, ", "))
		default:
			equal = append(equal, m.Name)
		}
	}
	if len(equal) > 0 {
		x.fine("The enrolment settings are the same on %s.", strings.Join(equal, ", "))
	}
}

// knownMasters returns the master-eligible nodes that a plain worker would try.
func (x *exam) knownMasters() []findmaster.Master {
	list := ctl.SavedMasters(x.Home)
	if len(list) == 0 {
		for _, e := range x.cfg.Testudo.Masters {
			list = append(list, findmaster.Master(e))
		}
	}
	return list
}

// anyMaster checks that a plain worker reaches the master-eligible nodes.
func (x *exam) anyMaster(ctx context.Context, list []findmaster.Master) {
	const remedy = "Check that they run, and that no firewall blocks their ports."
	var silent, names []string
	for _, m := range list {
		if err := x.dial(ctx, "tcp", m.Address); err != nil {
			silent = append(silent, fmt.Sprintf("%s at %s (%s)", m.Name, m.Address, dialReason(err)))
			names = append(names, m.Name)
		}
	}
	switch len(silent) {
	case 0:
		x.fine("The ports of all %d masters answer.", len(list))
	case len(list):
		x.fail(remedy+" "+member.MovedRemedy, "None of the masters can be reached: %s.", strings.Join(silent, ", ")).
			about(thisNode, health.NoMaster.Name)
	default:
		f := x.warn(remedy, "Some of the masters can't be reached: %s.", strings.Join(silent, ", "))
		for _, name := range names {
			f.about(name, health.NodeDown.Name)
		}
	}
}
