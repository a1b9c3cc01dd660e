package datamove

import (
	"context"
	"slices"
	"time"

	"testudo/internal/agents/db/agenttable"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/sqlitedb"
)

// This file asks agents for the parts that no node had, and decides when these parts are complete.
//
// By default, an agent compares its inventory every hour and its files every five minutes, and scans policies and
// rootkits every 12 hours. A new connection starts none of these. So a node asks up to 200 agents a second:
//
//   - For inventory, files and registry, it sends "COMPONENT dbsync checksum_fail" after 1 s, for a range around all
//     keys. The agent replies with the checksums of both halves, and the usual synchronisation goes on from there
//     (docs/internals/agentdb.md#synchronisation). It doesn't reply before its own first synchronisation, or if it
//     has fewer than two rows.
//   - If the module answers only the questions about other parts, the node sends "no_data" for that range. The agent
//     replies with its one row, or not at all. No reply confirms an empty table, but deletes no rows.
//   - For policies, see policies.go.
//   - It can't ask for rootcheck and CIS-CAT, because only a new scan reports them.

const (
	askPause     = 500 * time.Millisecond
	agentsAtOnce = 100 // how many agents are asked after each pause

	// After activeTime without a question or a reply, a recovery is attended once in restPause.
	activeTime = 30 * time.Second
	restPause  = 5 * time.Second

	// maxRounds limits the rounds of questions to a module. A round begins after a silence of one
	// second, which doubles each time. Each round postpones the agent's own synchronisation of files.
	maxRounds = 8
	// stallTime is the silence after which the node restarts an unfinished synchronisation.
	stallTime = 10 * time.Second
	// maxPasses is how often the agent sends the differing rows of a part before the part counts as
	// complete anyway. The checksums never match if the database refuses a row.
	maxPasses = 3
	// unusedTime is the time after which an empty part without reports counts as not collected.
	// No module has a longer interval by default.
	unusedTime = 25 * time.Hour
	// maxRangeBytes limits the size of a range in partState.
	maxRangeBytes = 16 << 10

	globalCheck  = "integrity_check_global"
	synchronised = agenttable.Inventory | agenttable.Baselines
	singleRow    = agenttable.System | agenttable.Hardware
	// scanOnly has the parts that the agent can't be asked for.
	scanOnly = agenttable.Findings | agenttable.Benchmarks
)

// module is a module of the agent that synchronises parts.
type module struct {
	parts agenttable.Parts
	// leads has the parts that nearly every agent has. They are asked for last in each round, so a
	// reply shows that the module runs and has got the other questions.
	leads agenttable.Parts
}

var modules = [...]module{
	{agenttable.Inventory, agenttable.System | agenttable.Packages},
	{agenttable.Baselines, agenttable.Files},
}

// syncState is the state of the synchronisation with one module.
type syncState struct {
	rounds     int
	activeAt   time.Time // the last round or message
	hasReplied bool      // the module has sent a message since the last round
	hasSpoken  bool      // the module has sent a message during this recovery
	parts      map[agenttable.Parts]*partState
}

// syncOf returns the state of the module that has a synchronised part.
func (r *recovery) syncOf(part agenttable.Parts) *syncState {
	i := slices.IndexFunc(modules[:], func(m module) bool { return m.parts&part != 0 })
	return &r.syncs[i]
}

type question uint8

const (
	askedChecksums question = iota + 1
	askedRows
)

// partState holds the agent's replies to the last question about a part.
type partState struct {
	asked     question
	ranges    []agenttable.Range
	isCovered bool // ranges covers all keys
	isChanged bool // a message has come since verify last compared the rows
	rows      int
	firstKey  string
	passes    int // earlier synchronisations in which rows came
}

func (s *syncState) part(p agenttable.Parts) *partState {
	if s.parts == nil {
		s.parts = map[agenttable.Parts]*partState{}
	}
	if s.parts[p] == nil {
		s.parts[p] = new(partState)
	}
	return s.parts[p]
}

func (p *partState) restart(asked question) {
	if p.isCovered && p.rows > 0 {
		p.passes++
	}
	*p = partState{asked: asked, passes: p.passes}
}

// note records a message of the synchronisation. part is 0 if it isn't stale.
func (s *syncState) note(part agenttable.Parts, action, args string) {
	s.activeAt = time.Now()
	s.hasReplied = true
	s.hasSpoken = true
	if part == 0 {
		return
	}

	p := s.part(part)
	switch {
	case action == "save2":
		p.rows++
		if p.rows == 1 && len(args) <= maxRangeBytes {
			p.firstKey = agenttable.KeyOfRow(args)
		}
	case len(args) > maxRangeBytes:
		p.asked = 0
	case action == globalCheck:
		p.restart(0)
		p.ranges = []agenttable.Range{agenttable.RangeOfCheck(args)}
		p.isCovered = true
	default:
		p.addHalf(agenttable.RangeOfCheck(args))
	}
	p.isChanged = true
}

func (p *partState) addHalf(r agenttable.Range) {
	p.asked = 0 // the part has several rows
	switch {
	case len(p.ranges) == 0 && r.IsFirst():
		p.ranges = append(p.ranges, r)
	case len(p.ranges) == 1 && r.IsLast() && r.Begin == p.ranges[0].Tail:
		p.ranges = append(p.ranges, r)
		p.isCovered = true
	}
}

// askAgain repeats the questions, which may have been lost with a connection.
func (r *recovery) askAgain() {
	for i := range r.syncs {
		r.syncs[i].rounds = 0
		r.syncs[i].hasReplied = false
	}
	r.policies.isAsked = false
	r.survey = newSurvey()
}

// verify confirms the given parts whose rows now have the agent's checksums.
func (k *Keeper) verify(ctx context.Context, r *recovery, parts agenttable.Parts) {
	due := map[agenttable.Parts][]agenttable.Range{}
	k.mu.Lock()
	for i := range r.syncs {
		for part, p := range r.syncs[i].parts {
			if part&parts&r.record.Stale != 0 && p.isCovered && p.isChanged {
				due[part] = p.ranges
				p.isChanged = false
			}
		}
	}
	k.mu.Unlock()
	if len(due) == 0 {
		return
	}

	var matching agenttable.Parts
	_ = k.read(ctx, r.id, func(c *sqlitedb.Conn, _ agenttable.Version) error { // after an error, the parts stay stale
		for part, ranges := range due {
			if ok, err := part.Matches(c, ranges); ok && err == nil {
				matching |= part
			}
		}
		return nil
	})
	k.confirm(r, matching)
}

func (k *Keeper) confirm(r *recovery, parts agenttable.Parts) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.confirmLocked(r, parts)
}

// confirmEmpty confirms the given parts that have no rows.
func (k *Keeper) confirmEmpty(ctx context.Context, r *recovery, parts agenttable.Parts) {
	if parts == 0 {
		return
	}
	var filled agenttable.Parts
	err := k.read(ctx, r.id, func(c *sqlitedb.Conn, v agenttable.Version) (err error) {
		filled, err = parts.Filled(c, v)
		return err
	})
	if err == nil {
		k.confirm(r, parts&^filled)
	}
}

func (k *Keeper) askAgents(ctx context.Context) {
	for pause := askPause; lifecycle.WaitTick(ctx, pause); {
		list := k.dueRecoveries()
		began := time.Now()
		asked := 0
		for i := 0; i < len(list) && asked < agentsAtOnce; i++ {
			list[i].attended = began
			if k.attend(ctx, list[i]) {
				asked++
			}
		}
		pause = min(max(askPause, 10*time.Since(began)), 10*askPause)
		if len(list) == 0 {
			pause = time.Second // a module gets no question in its first second of silence
		}
	}
}

// dueRecoveries returns the recoveries to attend to now. One can last for unusedTime, so it is
// due only every restPause once its agent has stopped replying.
func (k *Keeper) dueRecoveries() (due []*recovery) {
	k.mu.Lock()
	defer k.mu.Unlock()
	now := time.Now()
	isActive := func(s syncState) bool { return now.Sub(s.activeAt) < activeTime }
	for _, r := range k.recoveries {
		isFresh := now.Sub(r.began) < activeTime || now.Sub(r.survey.connected) < activeTime
		isUnderWay := isFresh || r.awaitsDump() || slices.ContainsFunc(r.syncs[:], isActive)
		if isUnderWay || now.Sub(r.attended) >= restPause {
			due = append(due, r)
		}
	}
	return due
}

// attend takes the next steps of a recovery, and reports whether it has asked the agent.
func (k *Keeper) attend(ctx context.Context, r *recovery) bool {
	line := k.c.Agents.Line(r.id)
	quiet, isOpen := k.review(r, line)
	if !isOpen || k.c.Analysis.HasEventsOf(r.id) { // the replies may be among those events
		return false
	}
	k.verify(ctx, r, quiet)
	if !line.Connected {
		return false
	}

	var next steps
	k.mu.Lock()
	for i, m := range modules {
		r.syncs[i].plan(m, r.record.Stale&quiet&m.parts, &next)
	}
	k.queueSurveyLocked(r)
	r.record.Unmatched |= next.unmatched
	if time.Since(r.began) > unusedTime && !r.hasLapsed {
		next.empty = r.record.Stale
		r.hasLapsed = true
		r.nextAt = time.Time{}
	}
	k.mu.Unlock()

	complete := next.unmatched
	for part, key := range next.single {
		if k.c.Databases.Post(ctx, r.id, part.KeepOnly(key)) == nil {
			complete |= part
		}
	}
	k.confirm(r, complete)
	k.confirmEmpty(ctx, r, next.empty)

	questions := slices.Concat(next.questions, k.policyQuestions(ctx, r))
	for _, q := range questions {
		k.c.Agents.Send(r.id, q)
	}
	return len(questions) > 0
}

// review ends a recovery that has no more work. Otherwise it returns the parts whose module is silent.
func (k *Keeper) review(r *recovery, line Line) (quiet agenttable.Parts, isOpen bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.recoveries[r.id] != r || r.isHolding() || r.isFetching {
		return 0, false
	}

	r.record.update(line)
	isDone := r.record.Stale == 0 && !r.awaitsDump()
	isGone := !line.Connected && (r.record.hasLeft() || time.Since(line.Heard) > unusedTime)
	if isDone || isGone {
		k.endLocked(r.id)
		return 0, false
	}

	for i, m := range modules {
		if time.Since(r.syncs[i].activeAt) >= time.Second && time.Since(r.began) >= time.Second {
			quiet |= m.parts
		}
	}
	return quiet, true
}

// steps is the outcome of a round.
type steps struct {
	questions []string
	unmatched agenttable.Parts            // complete, although the checksums differ
	empty     agenttable.Parts            // the agent has no rows
	single    map[agenttable.Parts]string // the key of each part of which the agent has one row
}

// patience returns the silence after which the next round is due.
func (s *syncState) patience(stale agenttable.Parts) time.Duration {
	for part, p := range s.parts {
		if part&stale != 0 && p.isCovered {
			return max(time.Second<<s.rounds, stallTime)
		}
	}
	return time.Second << s.rounds
}

// plan adds a round for the stale parts, if one is due.
func (s *syncState) plan(m module, stale agenttable.Parts, next *steps) {
	if stale == 0 || time.Since(s.activeAt) < s.patience(stale) {
		return
	}

	var open agenttable.Parts
	for part := range stale.Each() {
		if !s.hasReplied || !s.part(part).conclude(part, next) {
			open |= part
		}
	}
	if open == 0 || s.rounds == maxRounds {
		return
	}

	if !s.hasReplied { // the module may not be running, so silence doesn't prove a part empty
		open = 0
		for _, p := range s.parts {
			p.asked = 0
		}
	}
	for _, parts := range [...]agenttable.Parts{open &^ m.leads, m.leads} {
		for part := range parts.Each() {
			isStale := stale&part != 0
			next.questions = append(next.questions, s.part(part).ask(part, isStale))
		}
	}
	s.rounds++
	s.activeAt = time.Now()
	s.hasReplied = false
}

// conclude reports whether the replies of a running module settle the part, and adds it to next if so.
func (p *partState) conclude(part agenttable.Parts, next *steps) bool {
	switch {
	case p.passes >= maxPasses:
		next.unmatched |= part
	case p.asked == askedRows && p.rows == 0:
		next.empty |= part
	case p.asked == askedRows && p.rows == 1 && p.firstKey != "":
		if next.single == nil {
			next.single = map[agenttable.Parts]string{}
		}
		next.single[part] = p.firstKey
	default:
		return false
	}
	*p = partState{}
	return true
}

// ask returns the next question. An agent that sends no checksums has at most one row.
func (p *partState) ask(part agenttable.Parts, isStale bool) string {
	if part&singleRow != 0 || isStale && p.asked == askedChecksums {
		p.restart(askedRows)
		return part.AskRows()
	}
	p.restart(askedChecksums)
	return part.AskChecksums()
}
