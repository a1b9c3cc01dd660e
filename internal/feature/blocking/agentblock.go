package blocking

import (
	"math/rand/v2"
	"net/netip"
	"time"

	"testudo/internal/analysis/respond/block"
	"testudo/internal/installation/agent"
)

const (
	// answerTime is how long an agent may take to answer. Its log collector looks every two seconds.
	answerTime = 15 * time.Second
	// A command without an answer is repeated after firstRetry, and then at doubling intervals up to lastRetry.
	firstRetry = 10 * time.Second
	lastRetry  = 5 * time.Minute
	// maxLiftTries limits the lifts in one session, because each blocks the address for a moment.
	maxLiftTries = 5
	// overshoot is how long an agent that can't be reached may outlast a block.
	overshoot = time.Minute
	// timerSlack is how late an agent's own timer may end a block, without getting a command to lift it.
	timerSlack = 3 * time.Second
)

// order is the latest command for an agentBlock. The zero value means that there is none.
type order struct {
	Tag        uint32        `json:"tag"`
	Timeout    time.Duration `json:"timeout"`
	Node       string        `json:"node"`
	Session    string        `json:"session"`
	First      time.Time     `json:"first"` // when it was first sent
	Last       time.Time     `json:"last"`
	Tries      int           `json:"tries"`
	IsAnswered bool          `json:"answered,omitempty"`
}

func (o *order) isLift() bool { return o.Timeout == block.LiftTimeout }

// ends returns the earliest time at which the agent's timer for this order runs out.
func (o *order) ends() time.Time { return o.First.Add(o.Timeout) }

func (o *order) needsRetry(now time.Time) bool {
	doublings := min(max(o.Tries-1, 0), 8)
	return !o.IsAnswered && now.Sub(o.Last) >= min(firstRetry<<doublings, lastRetry)
}

// proof is an agent's confirmation. The zero value means that there is none.
type proof struct {
	Since   time.Time `json:"since"`
	Until   time.Time `json:"until"`   // the earliest end of the agent's timer
	Session string    `json:"session"` // in a later one, the agent may have restarted
}

// agentBlock is what the master knows about one address on one agent, whichever blocks name it.
type agentBlock struct {
	Version int        `json:"version"`
	Agent   agent.ID   `json:"agent"`
	Name    string     `json:"name"`
	IP      netip.Addr `json:"ip"`

	Order   order  `json:"order,omitzero"`
	Proof   proof  `json:"proof,omitzero"`
	Failure string `json:"failure,omitempty"` // the error of the agent's program
	// Refusal is why the agent's node has refused the address, in the session RefusedIn.
	Refusal   string `json:"refusal,omitempty"`
	RefusedIn string `json:"refused_in,omitempty"`

	// IsDoubtful means that the address was on the agent's list without a proof. The list also has failed runs,
	// so the entry must be lifted and added again.
	IsDoubtful bool `json:"doubtful,omitempty"`
	// Timer is the latest time at which the agent's timer runs out. It is zero once the agent has deleted the entry.
	Timer   time.Time `json:"timer,omitzero"`
	Deleted time.Time `json:"deleted,omitzero"`
	// Leftover is the error with which the agent has failed to delete a confirmed block.
	Leftover string `json:"leftover,omitempty"`
}

func (h *agentBlock) address() agentAddress { return agentAddress{h.Agent, h.IP} }

// apply takes an agent's report.
func (h *agentBlock) apply(r block.Report, now time.Time) {
	if r.Result == block.Deleted || r.Result == block.DeleteFailed {
		h.applyDelete(r, now)
		return
	}
	if r.Tag == 0 || r.Tag != h.Order.Tag || h.Order.IsAnswered {
		return
	}
	h.Order.IsAnswered = true
	if h.Order.isLift() {
		return
	}
	if r.Result == block.Refused {
		h.applyRefusal(r.Detail)
		return
	}
	h.Timer = h.Order.Last.Add(h.Order.Timeout)
	switch {
	case r.Result == block.AddFailed:
		h.Proof = proof{}
		h.Failure = r.Detail
	case r.Result == block.Added:
		h.Proof = proof{Since: now, Until: h.Order.ends(), Session: h.Order.Session}
		h.Failure = ""
	case h.Proof != proof{}:
		h.Proof.Until = h.Order.ends()
		h.Proof.Session = h.Order.Session
	default:
		h.IsDoubtful = true
	}
}

func (h *agentBlock) applyRefusal(why string) {
	h.Refusal = why
	h.RefusedIn = h.Order.Session
	if h.Proof == (proof{}) { // a lift would block the address for a moment
		h.Order = order{}
		h.Timer = time.Time{}
	}
}

func (h *agentBlock) applyDelete(r block.Report, now time.Time) {
	if r.Result == block.Deleted {
		h.Leftover = ""
	} else if h.Proof != (proof{}) {
		h.Leftover = r.Detail
	}
	h.Proof = proof{}
	if h.Order.IsAnswered { // otherwise the agent has yet to run the order
		h.Order = order{}
		h.IsDoubtful = false
		h.Timer = time.Time{}
		h.Deleted = now
	}
}

// followClock treats the agent like one that has reconnected, if the clock has gone back behind the last command.
func (h *agentBlock) followClock(now time.Time) {
	if !h.Order.Last.After(now.Add(timerSlack)) {
		return
	}
	h.Timer = now.Add(h.Timer.Sub(h.Order.Last))
	h.Order.First = now
	h.Order.Last = now
	h.Order.Session = ""
	h.Proof.Session = ""
}

// timeoutFor returns the longest timeout that doesn't outlast the remaining time by more than overshoot.
func timeoutFor(remaining time.Duration) time.Duration {
	timeout := block.Timeouts[0]
	for _, t := range block.Timeouts {
		if t <= remaining+overshoot {
			timeout = t
		}
	}
	return timeout
}

// toBlock returns the timeout of the command that an agent needs to block the address until a time, or 0 for none.
func (h *agentBlock) toBlock(until, now time.Time, session string) time.Duration {
	o := &h.Order
	timeout := timeoutFor(until.Sub(now))
	mustLiftFirst := h.IsDoubtful && (!o.isLift() || o.Session == session)
	switch {
	case h.RefusedIn == session, mustLiftFirst:
		return h.toLift(now, session)
	case o.Session != session, o.isLift(), o.needsRetry(now):
		return timeout
	case !o.IsAnswered, h.Failure != "":
		return 0
	}
	ends, next := o.ends(), now.Add(timeout)
	isTooLong := ends.After(until.Add(2 * overshoot))
	isTooShort := ends.Before(until) && next.After(ends)
	isDue := !next.Before(until) || ends.Sub(now) < o.Timeout/3
	if isTooLong || isTooShort && isDue {
		return timeout
	}
	return 0
}

// toLift returns block.LiftTimeout if an agent needs a command to delete its entry, and otherwise 0.
func (h *agentBlock) toLift(now time.Time, session string) time.Duration {
	o := &h.Order
	endsByItself := o.IsAnswered && h.Timer.Before(now.Add(timerSlack)) && now.Before(h.Timer.Add(answerTime))
	switch {
	case h.Timer.IsZero(), !o.isLift() && endsByItself:
		return 0
	case !o.isLift(), o.Session != session, o.needsRetry(now) && o.Tries < maxLiftTries:
		return block.LiftTimeout
	}
	return 0
}

// send notes a command, and returns it. A repeated command keeps its tag, so that a late answer counts.
func (h *agentBlock) send(timeout time.Duration, now time.Time, node, session string) block.Command {
	o := &h.Order
	if o.IsAnswered || o.Timeout != timeout || o.Session != session {
		*o = order{Tag: max(rand.Uint32(), 1), Timeout: timeout, Session: session, First: now} //nolint:gosec // the tag is no secret
	}
	o.Node = node
	o.Last = now
	o.Tries++
	if ends := now.Add(timeout); !o.isLift() && ends.After(h.Timer) {
		h.Timer = ends
	}
	h.IsDoubtful = h.IsDoubtful && o.isLift()
	return block.Command{IP: h.IP, Timeout: timeout, Tag: o.Tag}
}

// retry makes an agent without a proof try again.
func (h *agentBlock) retry() {
	if h.Proof == (proof{}) {
		h.Failure = ""
		h.RefusedIn = ""
		h.Order.Session = ""
	}
}

func (h *agentBlock) isOverdue(now time.Time) bool { return now.Sub(h.Order.First) > answerTime }

// whileActive returns the outcome on a connected agent, while a block names the address.
func (h *agentBlock) whileActive(now time.Time, session string) (_ block.Outcome, detail string) {
	isUnanswered := h.Order.Tag != 0 && h.isOverdue(now)
	switch {
	case h.RefusedIn == session:
		return block.Skipped, "It must not block this address, because " + h.Refusal
	case h.Proof.Session == session && now.Before(h.Proof.Until):
		return block.Confirmed, ""
	case h.Failure != "":
		return block.Failed, h.Failure
	case isUnanswered && h.IsDoubtful:
		return block.NoAnswer, "It had the address on its list already, and doesn't say whether that block has worked"
	case isUnanswered && !h.Order.IsAnswered:
		return block.NoAnswer, "The master keeps asking. Check that the agent allows active responses and collects its active-responses.log"
	}
	return block.Waiting, ""
}

// afterEnd returns the outcome once no block names the address.
func (h *agentBlock) afterEnd(now time.Time, isConnected bool) (_ block.Outcome, detail string) {
	timer := h.Timer.UTC().Format("2006-01-02 15:04 UTC")
	switch {
	case h.Leftover != "":
		return block.MayRemain, "Remove the rule by hand: " + h.Leftover
	case h.Timer.IsZero():
		return block.Removed, ""
	case isConnected && (!h.Order.isLift() || !h.isOverdue(now)):
		return block.Lifting, ""
	case isConnected && h.Order.IsAnswered:
		return block.MayRemain, "It keeps the address on its list, as an agent with <repeated_offenders> does. Restart the agent to end the block"
	case now.After(h.Timer):
		return block.Unconfirmed, "Its own timer has run out at " + timer + ", but it hasn't said so"
	case isConnected:
		return block.MayRemain, "It doesn't answer. Its own timer ends the block by " + timer
	}
	return block.MayRemain, "It can't be reached. The block ends when it is back, or by its own timer at " + timer
}
