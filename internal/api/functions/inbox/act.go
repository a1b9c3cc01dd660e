package inbox

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/rbac"
	"testudo/internal/installation/errcode"
)

// Request asks for one action on several groups.
type Request struct {
	Action  Action   `json:"action" required:"true"`
	Tickets []string `json:"tickets" required:"true"`
	Text    string   `json:"text,omitempty"`
	Author  string   `json:"author,omitempty"` // counts only for a local program

	KeepsOwner bool `json:"keep_owner,omitempty"` // skip the groups that another user has taken
}

// Outcome is the answer to a Request.
type Outcome struct {
	Changed []*Entry `json:"changed"`
	// Skipped has a sentence for each group whose state rules out the action. The request's text has
	// become a note of these groups.
	Skipped []string `json:"skipped"`
}

func (r *Request) validate() error {
	var mistake string
	switch {
	case !slices.Contains(Actions, r.Action):
		mistake = "the action must be take, release, close, reopen or note"
	case len(r.Tickets) == 0 || len(r.Tickets) > MaxGroups:
		mistake = fmt.Sprintf("choose from 1 to %d groups", MaxGroups)
	case r.Text == "" && r.Action == Close:
		mistake = "closing needs a reason as its text"
	case r.Text == "" && r.Action == Note:
		mistake = "a note needs a text"
	case utf8.RuneCountInString(r.Text) > MaxText:
		mistake = fmt.Sprintf("the text has more than %d characters; shorten it", MaxText)
	default:
		return nil
	}
	return errcode.New(errcode.InvalidAct, mistake)
}

// act applies a request to the groups whose state allows it, and commits the change.
func (s *Store) act(ctx context.Context, c *dapi.Call, r Request) (*Outcome, error) {
	if !MayAct(c.Permissions) {
		return nil, rbac.Denied(agentResource)
	}
	r.Text = strings.TrimSpace(strings.ReplaceAll(r.Text, "\r\n", "\n"))
	if err := r.validate(); err != nil {
		return nil, err
	}
	tickets, err := s.unseal(r.Tickets)
	if err != nil {
		return nil, err
	}
	isLimited, err := s.permit(ctx, c.Permissions, tickets)
	if err != nil {
		return nil, err
	}

	s.writing.Lock()
	defer s.writing.Unlock()
	now := time.Now().UTC()
	done := &act{
		Serial: s.log.nextSerial(now),
		Time:   now.Truncate(time.Millisecond),
		User:   cmp.Or(c.User, r.Author, "(local)"),
		Action: r.Action,
		Text:   r.Text,
	}
	noted := &act{Serial: done.Serial + 1, Time: done.Time, User: done.User, Action: Note, Text: r.Text}
	out := &Outcome{Changed: []*Entry{}, Skipped: []string{}}
	for i := range tickets {
		t := &tickets[i]
		earlier := s.threadOf(&t.Sight)
		obstacle := earlier.obstacle(done, t, r.KeepsOwner)
		if obstacle == "" {
			t.StaysTaken = r.Action == Close && earlier.isTakenBeyond(&t.Selection)
			done.Groups = append(done.Groups, t.Sight)
			out.Changed = append(out.Changed, entry{done, &t.Sight}.public())
			continue
		}
		name := cmp.Or(t.AgentName, t.Agent.String())
		out.Skipped = append(out.Skipped, fmt.Sprintf("Rule %d on %s: %s.", t.Rule, name, obstacle))
		if r.Text != "" {
			noted.Groups = append(noted.Groups, t.Sight)
		}
	}
	return out, s.append(ctx, isLimited, done, noted)
}

// Names returns a short name for each changed group.
func (o Outcome) Names() []string {
	names := make([]string, len(o.Changed))
	for i, e := range o.Changed {
		names[i] = fmt.Sprintf("rule %d on %s", e.Rule, e.AgentName)
	}
	return names
}

// unseal opens tickets, and leaves out repeated ones.
func (s *Store) unseal(texts []string) (tickets []ticket, _ error) {
	s.mu.RLock()
	h := s.head
	s.mu.RUnlock()
	var u unpacker
	room := maxActBytes / 2
	for i, text := range texts {
		if slices.Contains(texts[:i], text) {
			continue
		}
		opened, size, err := h.unseal(&u, text)
		if err != nil {
			return nil, errcode.New(errcode.InvalidAct, fmt.Sprintf("ticket %d: %v", i+1, err))
		}
		room -= size
		if room < 0 {
			return nil, errcode.New(errcode.InvalidAct, fmt.Sprintf("the groups are too large together; choose at most %d of them at a time", i))
		}
		tickets = append(tickets, opened...)
	}
	return tickets, nil
}

// obstacle says why an act can't apply to a group, or returns "".
func (t thread) obstacle(a *act, seen *ticket, keepsOwner bool) string {
	latest, ok := t.last(Take, Release, Close, Reopen)
	isOvertaken := ok && latest.Serial > seen.Serial
	isSameSight := isOvertaken && latest.Query == seen.Query && slices.Equal(latest.Spans, seen.Spans)
	isRepeated := isSameSight && latest.Action == a.Action
	isClaimed := isOvertaken && latest.User != a.User && (latest.Action == Take || latest.Action == Close)
	reopening, ok := t.last(Reopen)
	isReopenedByOther := ok && reopening.Serial > seen.Serial && reopening.User != a.User

	switch {
	case a.Action == Close && isReopenedByOther: // the ticket may span alerts that were hidden then
		return reopening.User + " reopened it in the meantime"
	case keepsOwner && t.owner() != "" && t.owner() != a.User:
		return t.owner() + " has taken it"
	case isRepeated, isClaimed && (a.Action == Take || a.Action == Release):
		return latest.User + " " + latest.Action.Done() + " it in the meantime"
	case seen.Open == 0 && (a.Action == Take || a.Action == Close):
		return "these alerts were closed already"
	case a.Action == Close && seen.Open == seen.Uncovered:
		return "the node that has the open alerts can't use the inbox"
	case a.Action == Reopen && seen.Closed == 0 && !isOvertaken:
		return "it isn't closed"
	case a.Action == Release && t.owner() == "":
		return "nobody has taken it"
	}
	return ""
}

// append commits the acts, and skips any act without groups. The caller holds s.writing.
func (s *Store) append(ctx context.Context, hasQuota bool, acts ...*act) error {
	acts = slices.DeleteFunc(acts, func(a *act) bool { return len(a.Groups) == 0 })
	records := map[string][]byte{}
	for _, a := range acts {
		records[a.key()], a.size = pack(a)
		if !hasQuota {
			continue
		}
		if err := s.checkQuota(a); err != nil {
			return err
		}
	}
	if err := s.makeRoom(ctx); err != nil {
		return err
	}
	if err := s.commit(ctx, s.head, records); err != nil { // without acts, this confirms that the node is still the master
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, a := range acts {
		s.log.add(a)
	}
	return nil
}
