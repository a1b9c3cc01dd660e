package inbox

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"testudo/internal/analysis/dayfile"
	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/rbac"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/ledger"
	"testudo/internal/platform/confine"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/ledgertest"
)

const ofAgent1 = `{"rbac_mode":"white","agent:read":{"agent:id:001":"allow"},"alert:triage":{"agent:id:001":"allow"}}`

// desk is the Store of a fixed master.
type desk struct {
	*Store
	t   testing.TB
	dir string
}

func openDesk(t testing.TB, dir string) *desk {
	check.Must(t, os.MkdirAll(filepath.Join(dir, "queue/db"), 0o750))
	home, err := confine.Open(dir)
	check.Must(t, err)
	t.Cleanup(func() { home.Close() })
	s := NewStore(Config{
		Home: home, Tables: ledgertest.Master(home, nil), Log: slog.New(slog.DiscardHandler),
		IsFormer: func(_ agent.ID, name agent.NameHash) bool { return name == agent.HashName("former") },
		Visible: func(_ context.Context, p rbac.Permissions, _ string) (func(agent.ID, agent.NameHash) bool, error) {
			if p.AllowsAll(readAction, agentResource) {
				return nil, nil
			}
			return func(id agent.ID, name agent.NameHash) bool {
				return p.Allows(readAction, "agent:id:"+id.String()) && name != agent.HashName("former")
			}, nil
		},
	})
	s.load(t.Context())
	close(s.tried)
	return &desk{s, t, dir}
}

func as(name string) *dapi.Call { return &dapi.Call{User: name, Permissions: rbac.All()} }

func (d *desk) with(permissions string) *dapi.Call {
	p, err := rbac.Parse(json.RawMessage(permissions))
	check.Must(d.t, err)
	return &dapi.Call{User: "limited", Permissions: p}
}

func sightOf(id agent.ID, days int) Sight {
	ms := time.Now().AddDate(0, 0, -days).UnixMilli()
	return Sight{Rule: 5712, Agent: id, AgentName: "web", Open: 1, Spans: []Span{{First: ms, Last: ms}}}
}

func (d *desk) look(s Sight) *Standing {
	list, err := d.describe(d.t.Context(), as("reader"), describeArgs{[]Listed{{Sight: s}}})
	check.Must(d.t, err)
	return list[0]
}

func (d *desk) try(who *dapi.Call, action Action, text string, tickets ...string) (*Outcome, error) {
	return d.act(d.t.Context(), who, Request{Action: action, Tickets: tickets, Text: text})
}

func (d *desk) do(name string, action Action, text string, tickets ...string) *Outcome {
	out, err := d.try(as(name), action, text, tickets...)
	check.Must(d.t, err)
	return out
}

func (d *desk) wantHistory(who *dapi.Call, q HistoryQuery, want string) *History {
	d.t.Helper()
	h, err := d.history(d.t.Context(), who, q)
	check.Must(d.t, err)
	var lines []string
	for _, e := range h.Items {
		lines = append(lines, fmt.Sprint(e.User, " ", e.Action, " ", e.Text))
	}
	if got := strings.Join(lines, ", "); got != want {
		d.t.Errorf("the history is %q, want %q", got, want)
	}
	return h
}

func TestAct_AtOnceLosesNoNote(t *testing.T) {
	d := openDesk(t, t.TempDir())
	seen := sightOf(1, 0)
	shown := d.look(seen).Ticket
	var wg sync.WaitGroup
	for i := range 10 {
		wg.Go(func() { d.do(fmt.Sprint("user-", i), Take, "mine", shown) })
	}
	wg.Wait()
	d = openDesk(t, d.dir)
	s := d.look(seen)
	if s.State != Taken || s.Notes != 10 {
		t.Errorf("after a restart: %+v", s)
	}
	d.wantHistory(as("reader"), HistoryQuery{Action: Take}, s.TakenBy+" take mine")

	out, _ := d.act(t.Context(), as("deputy"), Request{Action: Take, Tickets: []string{s.Ticket}, KeepsOwner: true})
	if len(out.Skipped) != 1 {
		t.Errorf("the owner isn't kept: %+v", out)
	}
	d.do("deputy", Take, "", s.Ticket) // who has seen the owner may take over
	d.do("deputy", Close, "done", shown, shown)
	out = d.do("late", Close, "done too", shown)
	if fmt.Sprint(out.Skipped) != "[Rule 5712 on web: deputy closed it in the meantime.]" {
		t.Errorf("skipped %q", out.Skipped)
	}
	d.wantHistory(as("reader"), HistoryQuery{Limit: 3}, "late note done too, deputy close done, deputy take ")
}

func TestAct_RefusesWholeRequests(t *testing.T) {
	d := openDesk(t, t.TempDir())
	former := sightOf(1, 0)
	former.AgentName = "former"
	own, other := d.look(sightOf(1, 0)).Ticket, d.look(sightOf(2, 0)).Ticket
	foreign := openDesk(t, t.TempDir()).look(sightOf(1, 0)).Ticket
	readsAll := strings.Replace(ofAgent1, "001", "*", 1)
	for name, c := range map[string]struct {
		who     *dapi.Call
		text    string
		tickets []string
		want    errcode.Code
	}{
		"no reason":          {as("a"), " ", []string{own}, errcode.InvalidAct},
		"long text":          {as("a"), strings.Repeat("é", MaxText+1), []string{own}, errcode.InvalidAct},
		"no group":           {as("a"), "x", nil, errcode.InvalidAct},
		"too many":           {as("a"), "x", strings.Fields(strings.Repeat(own+" ", MaxGroups+1)), errcode.InvalidAct},
		"forged":             {as("a"), "x", []string{own, foreign}, errcode.InvalidAct},
		"hidden agent":       {d.with(ofAgent1), "x", []string{own, other}, errcode.PermissionDenied},
		"agent only to read": {d.with(readsAll), "x", []string{other}, errcode.PermissionDenied},
		"former holder":      {d.with(ofAgent1), "x", []string{d.look(former).Ticket}, errcode.PermissionDenied},
		"reader":             {d.with(`{"rbac_mode":"white","agent:read":{"agent:id:*":"allow"}}`), "x", []string{own}, errcode.PermissionDenied},
	} {
		if _, err := d.try(c.who, Close, c.text, c.tickets...); !errcode.Has(err, c.want) {
			t.Errorf("%s: %v", name, err)
		}
	}
	d.wantHistory(as("reader"), HistoryQuery{}, "")

	d.do("a", Note, "secret", other, d.look(former).Ticket)
	_, err := d.try(d.with(ofAgent1), Close, "fine", own)
	check.Must(t, err)
	d.wantHistory(d.with(ofAgent1), HistoryQuery{}, "limited close fine")
	list, err := d.describe(t.Context(), d.with(ofAgent1), describeArgs{[]Listed{{Sight: sightOf(1, 0)}, {Sight: sightOf(2, 0)}}})
	if err != nil || list[0].Notes != 0 || list[1] != nil {
		t.Errorf("a user of one agent gets %+v, %v", list, err)
	}
}

func TestStore_IsBounded(t *testing.T) {
	for _, l := range []limits{{entries: 20, bytes: 1 << 20}, {entries: 1000, bytes: 6000}} {
		d := openDesk(t, t.TempDir())
		d.limits = l
		shown := d.look(sightOf(1, 0)).Ticket
		for i := range 30 {
			d.do("a", Note, fmt.Sprint(i), shown)
		}
		if _, err := d.try(d.with(ofAgent1), Note, "beyond the quota", shown); !errcode.Has(err, errcode.InvalidAct) {
			t.Errorf("a limited user has no quota: %v", err)
		}
		h := openDesk(t, d.dir).wantHistory(as("a"), HistoryQuery{Limit: 1}, "a note 29")
		if h.Total > 24 || h.Total < 15 || len(h.Gaps) != 1 {
			t.Errorf("with %+v, it has %d entries, and the gaps %v", l, h.Total, h.Gaps)
		}
	}
}

func TestPrune_NeedsRetentionAndGoneAlerts(t *testing.T) {
	d := openDesk(t, t.TempDir())
	for _, days := range []int{100, 50, 5} {
		d.do("a", Close, fmt.Sprint(days), d.look(sightOf(1, days)).Ticket)
	}
	for _, step := range []struct {
		days   int
		oldest time.Time
		want   string
	}{
		{0, time.Now(), "a close 5, a close 50, a close 100"},
		{30, time.Time{}, "a close 5, a close 50, a close 100"}, // a node is away
		{30, time.Now().AddDate(0, 0, -60), "a close 5, a close 50"},
		{30, time.Now(), "a close 5"},
	} {
		d.cfg.RetentionDays = func() int { return step.days }
		d.cfg.OldestAlert = func(context.Context) time.Time { return step.oldest }
		check.Must(t, d.prune(t.Context()))
		h := openDesk(t, d.dir).wantHistory(as("a"), HistoryQuery{}, step.want)
		if len(h.Gaps) != min(3-h.Total, 1) {
			t.Errorf("with %d of 3 entries, the history has the gaps %v", h.Total, h.Gaps)
		}
	}
}

func TestLoad_RefusesWhatItCantRead(t *testing.T) {
	for _, text := range []string{"{", `{"version":1,"records":{"1/act/1":"AAAA"}}`, `{"version":1,"records":{"2/act/1":"AAAA"}}`} {
		dir := openDesk(t, t.TempDir()).dir
		check.Must(t, os.WriteFile(filepath.Join(dir, Table.Path()), []byte(text), 0o600))
		if err := openDesk(t, dir).ready(t.Context()); !errcode.Has(err, errcode.NoInbox) {
			t.Errorf("%s: %v", text, err)
		}
	}
}

func TestCopy_FollowsPagesAndEpochs(t *testing.T) {
	d := openDesk(t, t.TempDir())
	c := NewCopy()
	pages := 0
	c.fetch = func(ctx context.Context, payload []byte) ([]byte, error) {
		pages++
		reply, err := d.changesAfter(ctx, payload)
		if strings.Contains(string(reply), "secret") {
			t.Error("a worker gets users or notes")
		}
		return reply, err
	}
	want := func(groups, fetched int) {
		t.Helper()
		pages = 0
		now, _ := d.status(t.Context(), nil, struct{}{})
		states, err := c.GroupStates(t.Context(), now.Version)
		check.Must(t, err)
		if len(states.agents) != groups || pages != fetched {
			t.Errorf("%d groups from %d pages, want %d from %d", len(states.agents), pages, groups, fetched)
		}
	}
	for id := range agent.ID(3) {
		large := sightOf(id, 0)
		large.Query = strings.Repeat("x", pageBytes/2)
		d.do("secret", Close, "secret", d.look(large).Ticket)
	}
	want(3, 2)
	want(3, 0)
	d.do("secret", Take, "", d.look(sightOf(9, 0)).Ticket)
	want(4, 1)
	d = openDesk(t, t.TempDir()) // as after a restore
	d.do("secret", Take, "", d.look(sightOf(9, 0)).Ticket)
	want(1, 1)
}

// FuzzFormats checks that no record crashes the master, and that no text passes for a ticket.
func FuzzFormats(f *testing.F) {
	packed, _ := pack(&act{Action: Close, Groups: []Sight{sightOf(1, 0)}})
	f.Add(packed)
	f.Add([]byte((&head{Secret: []byte("other")}).seal(ticket{})))
	f.Add([]byte((&head{Secret: []byte("other")}).seal(ticket{}, ticket{})))
	f.Fuzz(func(t *testing.T, data []byte) {
		if checkRecord(actPrefix, data) == nil {
			_, acts := decodeTable(ledger.Records{actPrefix: data})
			newLog(acts)
		}
		if _, _, err := (&head{Secret: []byte("own")}).unseal(new(unpacker), string(data)); err == nil {
			t.Errorf("%q is a ticket", data)
		}
	})
}

func TestPrune_RevivesNoOwner(t *testing.T) {
	d := openDesk(t, t.TempDir())
	old := sightOf(1, 50)
	d.do("a", Take, "", d.look(old).Ticket, d.look(sightOf(2, 0)).Ticket)
	d.do("a", Close, "done", d.look(old).Ticket)
	d.cfg.RetentionDays = func() int { return 30 }
	d.cfg.OldestAlert = func(context.Context) time.Time { return time.Now() }
	check.Must(t, d.prune(t.Context()))
	if owner := d.look(sightOf(1, 0)).TakenBy; owner != "" {
		t.Errorf("%s has it again", owner)
	}
}

func TestAct_ClosesNeitherReopenedNorFutureAlerts(t *testing.T) {
	d := openDesk(t, t.TempDir())
	seen := sightOf(1, -1000)
	seen.Closed = 1
	seen.Spans[0].To = LastFile
	shown := d.look(seen).Ticket
	if last := d.do("a", Reopen, "", shown).Changed[0].Last; time.Until(last) > maxClockLead {
		t.Errorf("a ticket covers alerts until %v", last)
	}
	if out := d.do("b", Close, "done", shown); len(out.Changed) > 0 {
		t.Error("an outdated list closes what was reopened")
	}
}

func TestAct_ClosesAlertsThatAWrongClockHasPostdated(t *testing.T) {
	d := openDesk(t, t.TempDir())
	day := dayfile.DayOf(time.Now().AddDate(0, 0, 365))
	for _, exists := range []bool{false, true} {
		seen := sightOf(1, -365)
		seen.Spans[0].From, seen.Spans[0].To = FileOf(day, 0), FileOf(day, 0)
		d.cfg.HasDay = func(_ string, asked int) bool { return exists && asked == day }
		last := d.do("a", Note, "seen", d.look(seen).Ticket).Changed[0].Last
		if isCovered := time.Until(last) > maxClockLead; isCovered != exists {
			t.Errorf("the file exists: %t; the ticket ends at %v", exists, last)
		}
	}
}
