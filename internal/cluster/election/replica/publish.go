package replica

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"testudo/internal/platform/status"
	"testudo/internal/platform/wakeup"
)

// Metrics declares the metrics of the election.
var Metrics = new(status.MetricSet)

var (
	isMaster      = Metrics.Gauge("masters_is_master", "1 if this node is the elected master.")
	hasMajority   = Metrics.Gauge("masters_majority", "1 if this node is in contact with a majority of the voters.")
	currentTerm   = Metrics.Gauge("masters_term", "The term of the election.")
	timeoutNow    = Metrics.Gauge("masters_election_timeout_seconds", "The election's timeout in force. It grows while members stall or answer late.")
	masterSince   = Metrics.Gauge("masters_master_since_seconds", "When the elected master took over, in Unix time.", status.By("node"))
	memberCount   = Metrics.Gauge("masters_members", "Master-eligible nodes and witnesses.")
	voterCount    = Metrics.Gauge("masters_voters", "Members that vote.")
	memberUp      = Metrics.Gauge("masters_member_up", "At the master: 1 if a member answers.", status.By("node"))
	memberReady   = Metrics.Gauge("masters_member_ready", "At the master: 1 if a member answers, is ready and has no problem.", status.By("node"))
	memberLag     = Metrics.Gauge("masters_member_lag_entries", "At the master: log entries that a member lacks.", status.By("node"))
	masterChanges = Metrics.Counter("masters_changes_total", "Changes of master that this node has seen.")
	commitSeconds = Metrics.Histogram("masters_commit_seconds", "Time until a majority has stored a change.")
)

// patience is how long a bad state must last before it is reported as a problem. It is
// longer than an election, a member's restart or a cluster's first start.
const patience = 5 * time.Second

// ConditionNoMaster means that no master has been elected for 5 s; agents connect and events
// become alerts, but nobody can enrol or change anything (docs/failover.md).
var ConditionNoMaster = status.Declaration{
	Name:     "masters-no-master",
	Severity: status.Warning,
	Title:    "No master is elected",
}

// ConditionProblem means that this node can't join the masters or become the master, for example
// because of its disk.
var ConditionProblem = status.Declaration{
	Name:      "masters-node-problem",
	Severity:  status.Warning,
	Title:     "A master-eligible node can't become the master",
	CoveredBy: []string{"disk-hung", "node-unreachable"},
}

// ConditionMemberDown means that a member hasn't answered this elected master for 5 s.
var ConditionMemberDown = status.Declaration{
	Name:     "masters-member-down",
	Severity: status.Warning,
	Title:    "A member of the election doesn't answer",
}

// shown is the state that the node has last published.
type shown struct {
	status     Status
	announced  uint64    // the last Raft term for which we logged who the master is
	lost       time.Time // when the node lost its master
	lostReason string
	warned     bool // the missing master has been logged
	problem    string
	down       []string // the members that were last reported as silent
}

// refresh publishes the node's state to waiters, metrics, the board and the log.
func (r *Replica) refresh() {
	r.refreshing.Lock()
	defer r.refreshing.Unlock()
	s := r.Status()
	id, in := r.current()
	if !slices.Equal(membersOf(id, in), id.Members) || r.currentStanding().behind != id.Behind {
		wakeup.Notify(r.saveNow)
	}
	r.mu.Lock()
	last := r.shown
	r.mu.Unlock()

	next := last
	next.status = s
	if s.Master == "" && last.status.Master != "" {
		next.lost, next.lostReason = time.Now(), describeLoss(last.status, in)
	}
	if s.Master != "" && s.Reason != "" && s.Term != last.announced {
		next.announced, next.warned = s.Term, false
		r.cfg.Metrics.Inc(masterChanges)
		r.cfg.Log.Info(fmt.Sprintf("Node %s is the master in term %d: %s", s.Master, s.Term, s.Reason))
	}
	r.raiseConditions(&next)
	r.reportSilentMembers(&next, in.leading())
	r.measure(s, last.status)

	r.mu.Lock()
	defer r.mu.Unlock()
	r.shown = next
	if differs(s, last.status) {
		r.changed.Notify()
	}
}

func describeLoss(last Status, in *instance) string {
	if in != nil && last.Master == last.Name {
		if l := in.leadership.Load(); l != nil {
			if lease := l.lease.Load(); lease != nil && lease.Err() != nil {
				return lease.Err().Error()
			}
		}
	}
	return "lost contact with " + last.Master
}

func differs(a, b Status) bool {
	sameMember := func(a, b Member) bool {
		return a.Name == b.Name && a.Address == b.Address && a.Voter == b.Voter && a.Witness == b.Witness
	}
	return a.State != b.State || a.Lineage != b.Lineage || a.Term != b.Term || a.Problem != b.Problem ||
		a.Master != b.Master || a.MasterAddress != b.MasterAddress || a.Reason != b.Reason || a.Majority != b.Majority ||
		!slices.EqualFunc(a.Members, b.Members, sameMember)
}

func (r *Replica) raiseConditions(now *shown) {
	s, board := now.status, r.cfg.Health
	active := !s.Removed && !r.disbanded.Load() && !wakeup.IsClosed(r.stopped)
	orphaned := active && s.Master == "" && time.Since(now.lost) >= patience
	// Don't warn if this node's own problem keeps it out: the other nodes may well have a
	// master.
	if orphaned && (s.Problem == "" || !s.IsLeftOut()) {
		const detail = "No master is elected: agents connect and events become alerts, but nobody can enrol or change anything"
		const remedy = "Start the other master-eligible nodes; " +
			"if a majority is lost for good or has new addresses, see 'testudo ctl masters promote --help'"
		board.Raise(ConditionNoMaster, detail+".", remedy+".")
		if !now.warned {
			r.cfg.Log.Warn(detail + ". " + remedy)
			now.warned = true
		}
	} else {
		board.Clear(ConditionNoMaster)
	}

	if active && s.Problem != "" && (orphaned || s.State != StateJoining) {
		detail := "This node can't become the master at present: " + s.Problem
		if s.State == StateJoining {
			detail = "This node can't join the master-eligible nodes: " + s.Problem
		}
		board.Raise(ConditionProblem, detail+".", "See 'testudo ctl masters' and the node's log.")
		if orphaned && s.Problem != now.problem {
			r.cfg.Log.Warn(detail)
			now.problem = s.Problem
		}
	} else {
		board.Clear(ConditionProblem)
	}
}

// reportSilentMembers raises a health condition on the master while it has no contact with
// some members. It logs a warning once for each member that goes silent.
func (r *Replica) reportSilentMembers(now *shown, l *leadership) {
	s, board := now.status, r.cfg.Health
	var down []string
	if l != nil && s.State == StateMaster && time.Since(l.began) >= patience {
		for _, m := range s.Members {
			if m.Name != s.Name && time.Since(m.LastContact) >= patience && m.State != StateJoining {
				down = append(down, m.Name)
			}
		}
	}
	for _, name := range down {
		if !slices.Contains(now.down, name) {
			r.cfg.Log.Warn("Can't replicate to " + name + "; 'testudo ctl masters' shows its state")
		}
	}
	now.down = down
	if len(down) > 0 {
		board.Raise(ConditionMemberDown, "The master can't replicate to "+strings.Join(down, ", ")+".",
			"Start or repair these members; 'testudo ctl masters' shows their state.")
	} else {
		board.Clear(ConditionMemberDown)
	}
}

func (r *Replica) measure(s, last Status) {
	m := r.cfg.Metrics
	if m == nil {
		return
	}
	m.Set(isMaster, status.Bool(s.State == StateMaster))
	m.Set(hasMajority, status.Bool(s.Majority))
	m.Set(currentTerm, float64(s.Term))
	m.Set(timeoutNow, s.Timeout)
	if last.Master != "" && last.Master != s.Master {
		m.Delete(masterSince, last.Master)
	}
	if s.Master != "" && !s.Since.IsZero() {
		m.Set(masterSince, float64(s.Since.Unix()), s.Master)
	}
	for _, old := range last.Members {
		if _, stays := s.Member(old.Name); last.State == StateMaster && (!stays || s.State != StateMaster) {
			m.Delete(memberUp, old.Name)
			m.Delete(memberReady, old.Name)
			m.Delete(memberLag, old.Name)
		}
	}
	voters := 0.0
	for _, member := range s.Members {
		voters += status.Bool(member.Voter)
		if s.State == StateMaster {
			m.Set(memberUp, status.Bool(member.Reachable), member.Name)
			m.Set(memberReady, status.Bool(member.Reachable && member.Trouble() == ""), member.Name)
			m.Set(memberLag, float64(member.Lag), member.Name)
		}
	}
	m.Set(memberCount, float64(len(s.Members)))
	m.Set(voterCount, voters)
}
