package datamove

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"testudo/internal/agents/db/agenttable"
	"testudo/internal/platform/sqlitedb"
)

// This file recovers policy results, and tells the decoder which results deserve an alert, by the rules in the
// package's comment. Its exported methods implement module.Policies.
//
// For a stored policy, the node sends "sca-dump:ID:1". The agent replies with all results and the summary within about
// ten seconds. If no policy is stored, the node sends "sca-dump:ID:0" for the last maxPolicies that any agent has
// reported here. The agent sends the results of the policies that it has within five minutes, and the part stays stale
// until the agent's next scan lists its policies.

const (
	// dumpDelay lets the changes that the agent has buffered arrive before the dump is asked for.
	dumpDelay = 5 * time.Second
	// dumpTime exceeds the five minutes for which an agent may put off a dump.
	dumpTime = 10 * time.Minute

	maxPolicies    = 64
	maxPolicyBytes = 128 // the length of a policy's id
)

type policyState struct {
	isAsked  bool
	isListed bool // byID has all the agent's policies
	byID     map[string]*policy
}

// policy is the state of one policy whose results are stale.
type policy struct {
	isSummarised bool // the node has the summary of the agent's last scan
	isCurrent    bool
	isDumped     bool
	isRestarted  bool // the agent has restarted, and reports changes only in a dump
	hasChanged   bool // a result has changed since the last summary

	// held has the checks whose alerts were suppressed while a dump was expected. If a summary comes
	// instead of the dump's end, they were real changes. They then move to owed, and the next dump
	// raises their alerts.
	held, owed []int32
}

func (r *recovery) awaitsDump() bool { return time.Now().UnixMilli() < r.record.DumpUntil }

func (r *recovery) expectDump() { r.record.DumpUntil = time.Now().Add(dumpTime).UnixMilli() }

// isAskable reports whether a policy's id fits into a request.
func isAskable(id string) bool { return len(id) <= maxPolicyBytes && !strings.Contains(id, ":") }

// of returns the state of a policy, or nil if there is no room for it.
func (s *policyState) of(id string) *policy {
	if s.byID == nil {
		s.byID = map[string]*policy{}
	}
	if s.byID[id] == nil && len(s.byID) < maxPolicies && isAskable(id) {
		s.byID[strings.Clone(id)] = new(policy)
	}
	return s.byID[id]
}

// askDump returns the request for all results of a policy, at once and with their summary.
func askDump(id string) string { return "sca-dump:" + id + ":1" }

// policyQuestions returns the requests for dumps, if they are due. An agent doesn't list its policies on
// request. If the node knows none, it tries those of its other agents, without asking for a summary
// that may not exist.
func (k *Keeper) policyQuestions(ctx context.Context, r *recovery) (questions []string) {
	k.mu.Lock()
	isDue := r.record.Stale&agenttable.Policies != 0 && !r.policies.isAsked && time.Since(r.began) >= dumpDelay
	k.mu.Unlock()
	if !isDue {
		return nil
	}

	var stored []string
	err := k.read(ctx, r.id, func(c *sqlitedb.Conn, _ agenttable.Version) (err error) {
		stored, err = agenttable.PolicyIDs(c, maxPolicies)
		return err
	})
	if err != nil {
		return nil
	}

	k.mu.Lock()
	defer k.mu.Unlock()
	r.policies.isAsked = true
	for _, id := range stored {
		r.policies.isListed = true
		if p := r.policies.of(id); p != nil && !p.isCurrent && !p.isRestarted {
			questions = append(questions, askDump(id))
		}
	}
	if len(stored) == 0 {
		for _, id := range k.policies {
			questions = append(questions, "sca-dump:"+id+":0")
		}
	}
	if len(questions) > 0 {
		r.expectDump()
	}
	k.confirmPoliciesLocked(r)
	return questions
}

func (k *Keeper) confirmPoliciesLocked(r *recovery) {
	isCurrent := r.policies.isListed
	for _, p := range r.policies.byID {
		isCurrent = isCurrent && p.isCurrent
	}
	if isCurrent {
		k.confirmLocked(r, agenttable.Policies)
	}
}

// withPolicy calls f under the lock, if the agent's data is being recovered. It asks for a dump if f
// returns true.
func (k *Keeper) withPolicy(agentID, id string, f func(r *recovery, p *policy) (needsDump bool)) {
	r := k.recoveryOf(parseID(agentID))
	if r == nil {
		return
	}

	k.mu.Lock()
	p := r.policies.of(id)
	if p != nil && r.record.Stale&agenttable.Policies == 0 {
		p.isCurrent = true
	}
	needsDump := p != nil && f(r, p)
	if needsDump {
		r.expectDump()
	}
	k.mu.Unlock()

	if needsDump {
		k.c.Agents.Send(r.id, askDump(id))
	}
}

// Check reports whether a check's result must raise an alert (isNews) or must not (isRepeat). If both
// are false, the decoder compares it with the stored result.
func (k *Keeper) Check(agentID, policyID string, check int, turnsFailed bool) (isNews, isRepeat bool) {
	k.withPolicy(agentID, policyID, func(r *recovery, p *policy) bool {
		switch i := slices.Index(p.owed, int32(check)); {
		case i >= 0:
			p.owed = slices.Delete(p.owed, i, i+1)
			isNews = true
		case p.isCurrent, p.isRestarted:
		case !r.awaitsDump(): // an agent sends only changes by itself
			p.hasChanged = true
			isNews = true
		case turnsFailed: // no node may have raised this alert
		case len(p.held) < agenttable.MaxResults:
			p.held = append(p.held, int32(check))
			isRepeat = true
		}
		return false
	})
	return isNews, isRepeat
}

// Summary is like Check, for the summary of a scan. isFirst marks the first scan since the agent's start,
// and isForced the summary that follows a dump.
func (k *Keeper) Summary(agentID, policyID string, isFirst, isForced bool) (isNews, isRepeat bool) {
	k.notePolicy(policyID)
	k.withPolicy(agentID, policyID, func(r *recovery, p *policy) (needsDump bool) {
		p.isSummarised = true
		p.isRestarted = p.isRestarted || isFirst
		switch {
		case p.isRestarted:
		case isForced:
			isRepeat = r.awaitsDump()
		case !p.isCurrent:
			needsDump = len(p.held) > 0
			isNews = p.hasChanged || needsDump
			isRepeat = !isNews
			room := agenttable.MaxResults - len(p.owed)
			p.owed = append(p.owed, p.held[:min(len(p.held), room)]...)
		}
		p.held = nil
		p.hasChanged = false
		return needsDump
	})
	return isNews, isRepeat
}

// notePolicy remembers the latest policies that agents have reported.
func (k *Keeper) notePolicy(id string) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if isAskable(id) && !slices.Contains(k.policies, id) {
		k.policies = append(k.policies, strings.Clone(id))
		k.policies = k.policies[max(0, len(k.policies)-maxPolicies):]
	}
}

// DumpEnded notes the end of a dump that had results. hasSummary says whether any summary is stored.
func (k *Keeper) DumpEnded(agentID, policyID string, hasSummary bool) {
	k.withPolicy(agentID, policyID, func(_ *recovery, p *policy) bool {
		isFirstDump := !p.isDumped
		p.held = nil
		p.isDumped = true
		return isFirstDump && !hasSummary && !p.isCurrent
	})
}

// Compared notes whether the stored results match the stored summary. If not, the decoder asks for a dump.
func (k *Keeper) Compared(agentID, policyID string, matches bool) {
	k.withPolicy(agentID, policyID, func(r *recovery, p *policy) bool {
		if !matches && !p.isCurrent {
			r.expectDump()
		}
		p.isCurrent = p.isCurrent || matches && p.isSummarised
		k.confirmPoliciesLocked(r)
		return false
	})
}

// Listed notes the policies that the agent lists after it has scanned them.
func (k *Keeper) Listed(agentID string, listed map[string]bool) {
	r := k.recoveryOf(parseID(agentID))
	if r == nil {
		return
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	maps.DeleteFunc(r.policies.byID, func(id string, _ *policy) bool { return !listed[id] })
	// Without a summary, the scan may have been reported to another node.
	r.policies.isListed = r.policies.isListed || len(r.policies.byID) > 0 || r.policies.isAsked
	k.confirmPoliciesLocked(r)
}
