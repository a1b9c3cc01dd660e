package sourcewatch

import (
	"context"
	"fmt"
	"maps"
	"strings"
	"testing"
	"time"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/input/source"
	"testudo/internal/api/functions/agentapi"
	"testudo/internal/cluster/exchange/fanout"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/config"
	"testudo/internal/installation/ledger"
	"testudo/internal/testkit/check"
)

var gate = source.Source{Kind: source.Device, Name: "gate1", Address: "192.0.2.7", AgentID: "000"}

func file(name string) source.Source {
	return source.Source{Kind: source.File, Name: name, AgentID: "007", AgentName: "web"}
}

// cluster plays rounds of the nodes a and b, and of agent 007.
type cluster struct {
	t       *testing.T
	tracker *tracker
	now     time.Time
	nodes   map[string]*nodeState
	lasts   map[string]map[source.Source]time.Time
	agent   agentapi.Presence
	isAlive bool // the agent sends keep-alives
	stored  map[string][]byte
	alerts  []string
}

func newCluster(t *testing.T) *cluster {
	c := &cluster{
		t: t, now: time.Unix(1e9, 0), nodes: map[string]*nodeState{"a": {}, "b": {}}, stored: map[string][]byte{},
		agent: agentapi.Presence{Name: "web", Node: "a", IsActive: true}, isAlive: true,
	}
	c.restart()
	return c
}

// restart keeps only the stored records.
func (c *cluster) restart() {
	for id, value := range c.stored {
		check.Must(c.t, Table.Check(id, value))
	}
	c.tracker = openTracker(config.SourceSettings{LearnTime: day, SilenceTime: 15 * time.Minute}, c.stored)
	c.lasts = map[string]map[source.Source]time.Time{"a": {}, "b": {}}
}

func (c *cluster) wait(d time.Duration) { c.send(d, "") }

// send lets time pass, while the sources send to a node.
func (c *cluster) send(d time.Duration, node string, sources ...source.Source) {
	const step = 5 * time.Minute
	for range d / step {
		c.now = c.now.Add(step)
		for _, s := range sources {
			c.lasts[node][s] = c.now
		}
		if c.isAlive {
			c.agent.KeepAlive = c.now
		}
		in := round{
			snapshot: &snapshot{c.nodes, map[string]*sourceTotal{}},
			now:      c.now,
			step:     step,
			agents:   map[agent.ID]agentapi.Presence{7: c.agent},
		}
		for name, lasts := range c.lasts {
			for s, last := range lasts {
				if c.nodes[name].gap == nil {
					in.add(name, answer{Now: c.now, Rows: []source.Row{{Source: s, Last: last}}})
				}
			}
		}
		in.submit = func(e event.Health) error {
			c.alerts = append(c.alerts, string(e.State)+e.AgentID)
			return nil
		}
		c.tracker.admit(in.snapshot, 0, c.now)
		check.Must(c.t, c.tracker.update(in))
		check.Must(c.t, c.tracker.save(c.tracker.unsaved(), func(values ledger.Records) error {
			maps.Copy(c.stored, values)
			return nil
		}))
	}
}

func (c *cluster) expect(alerts string) {
	c.t.Helper()
	if got := strings.Join(c.alerts, " "); got != alerts {
		c.t.Errorf("got the alerts %q, want %q", got, alerts)
	}
	c.alerts = nil
}

func TestTracker_AnnouncesSilenceOnceAcrossRestarts(t *testing.T) {
	c := newCluster(t)
	c.send(day, "a", gate)
	c.restart()
	c.wait(10 * time.Minute)
	c.expect("")
	c.wait(5 * time.Minute)
	c.expect("began")
	c.restart()
	c.wait(day)
	c.send(time.Hour, "b", gate)
	c.expect("ended")
	c.wait(15 * time.Minute)
	c.expect("began") // one outage doesn't hide the next
	c.wait(day)
	c.send(time.Hour, "b", gate)
	c.wait(day)
	c.expect("ended") // a pause that recurs is usual
}

func TestTracker_TellsSilenceFromOtherCauses(t *testing.T) {
	log, moved := file("/app.1.log"), gate
	moved.Address = "192.0.2.8"
	down := &fanout.Gap{Reason: fanout.Absent}
	for name, test := range map[string]struct {
		source source.Source
		then   func(*cluster)
		want   string
	}{
		"an agent's file stops": {log, func(c *cluster) { c.wait(time.Hour) }, "began007"},
		"another node":          {gate, func(c *cluster) { c.send(day, "b", gate) }, ""},
		"another address":       {gate, func(c *cluster) { c.send(day, "a", moved) }, ""},
		"the next file":         {log, func(c *cluster) { c.send(day, "a", file("/app.2.log")) }, ""},
		"the next file stops":   {log, func(c *cluster) { c.send(10*time.Minute, "a", file("/app.2.log")); c.wait(time.Hour) }, "began007"},
		"a finished container":  {file("/var/log/pods/x/0.log"), func(c *cluster) { c.wait(day) }, ""},
		"a node's container":    {source.Source{Kind: source.File, Name: "/d/*/*-json.log", AgentID: "000", LocalTo: "a"}, func(c *cluster) { c.wait(day) }, ""},
		"a disconnected agent":  {log, func(c *cluster) { c.agent.IsActive = false; c.wait(day) }, ""},
		"a dead agent":          {log, func(c *cluster) { c.isAlive = false; c.wait(day) }, ""},
		"a replaced agent":      {log, func(c *cluster) { c.agent.Name = "db"; c.wait(day) }, ""},
		"an agent on Wazuh":     {log, func(c *cluster) { c.agent.Node, c.nodes["b"].gap = "b", down; c.wait(day) }, ""},
		"a full table":          {log, func(c *cluster) { c.restart(); c.nodes["a"].full = []source.Sender{log.Sender()}; c.wait(day) }, ""},
		"a backlog":             {gate, func(c *cluster) { c.nodes["a"].isBehind = true; c.wait(day) }, ""},
		"another node is down":  {gate, func(c *cluster) { c.nodes["b"].gap = down; c.wait(55 * time.Minute) }, ""},
		"and stays down":        {gate, func(c *cluster) { c.nodes["b"].gap = down; c.wait(time.Hour) }, "began"},
		"its node was down": {gate, func(c *cluster) {
			c.nodes["a"].gap = down
			c.wait(day)
			c.nodes["a"].gap = nil
			c.wait(10 * time.Minute)
		}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t)
			c.send(day, "a", test.source)
			test.then(c)
			c.expect(test.want)
		})
	}
}

func TestTracker_LearnsNightsAndWeekends(t *testing.T) {
	for _, weekend := range []time.Duration{0, 2 * day} {
		c := newCluster(t)
		for range 7 {
			for range 5 {
				c.send(10*time.Hour, "a", gate)
				c.wait(14 * time.Hour)
			}
			c.wait(weekend)
		}
		c.expect("")
		c.wait(6 * day)
		c.expect("began")
	}
}

func TestRecord_Judge(t *testing.T) {
	few, hardly := source.Counts{Recent: 99}, source.Counts{Recent: 100, Understood: 9}
	well := source.Counts{Recent: 100, Understood: 10}
	app := file("/app.log")
	for _, c := range []struct {
		row       source.Row
		fold      source.Counts
		was, want bool
	}{
		{row: source.Row{Source: gate, Counts: hardly}, want: true},
		{row: source.Row{Source: gate, Counts: few}},
		{row: source.Row{Source: gate, Counts: few}, was: true, want: true},
		{row: source.Row{Source: gate, Counts: well}, was: true},
		{row: source.Row{Source: gate, Counts: hardly, IsImproved: true}, was: true},
		{row: source.Row{Source: gate, Counts: hardly, IsSystemLog: true}},
		{row: source.Row{Source: source.Source{Kind: source.Channel, Name: "journald", AgentID: "000"}, Counts: hardly}},
		{row: source.Row{Source: gate, Counts: source.Counts{Recent: 900, Understood: 800, MissedLogins: 100}, IsSystemLog: true}, want: true},
		{row: source.Row{Source: app, Counts: hardly}, fold: well, want: true}, // other hosts don't hide this one
		{row: source.Row{Source: app, Counts: few}, fold: hardly, want: true},
		{row: source.Row{Source: app, Counts: few}, fold: well},
		{row: source.Row{Source: app, Counts: source.Counts{Recent: 2, Understood: 1}}, fold: hardly, was: true},
	} {
		r := record{Source: c.row.Source, IsUnknown: c.was}
		r.judge(c.row, c.fold)
		if r.IsUnknown != c.want {
			t.Errorf("wrong for %+v", c)
		}
	}
}

// admitRows admits rows that each have three lines, none of which is understood.
func (c *cluster) admitRows(rows ...source.Row) {
	for i := range rows {
		rows[i].Counts = source.Counts{Recent: 3, Last: c.now}
	}
	s := &snapshot{c.nodes, map[string]*sourceTotal{}}
	s.add("a", answer{Now: c.now, Rows: rows})
	c.tracker.admit(s, 0, c.now)
}

func TestTracker_FoldsOneLogOfManyHosts(t *testing.T) {
	c := newCluster(t)
	var rows []source.Row
	for i := range 201 {
		name := fmt.Sprint("web", i)
		rows = append(rows,
			source.Row{Kind: source.File, Name: "/app.log", AgentID: agent.ID(1 + i).String(), AgentName: name},
			source.Row{Kind: source.HTTP, Name: name, Address: "ship", Log: "/b.log", AgentID: "000"})
	}
	c.admitRows(rows[:400]...)
	want := "/app.log on 200 agents, /b.log on 200 hosts of sender ship"
	if got := enumerate(c.tracker.unknownTitles()); got != want {
		t.Errorf("got %s, want %s", got, want)
	}

	for id, r := range c.tracker.records {
		a := Acceptance{Source: "/app.log"}
		r.IsAccepted = a.names(id, r.Source)
		r.IsFoldAccepted = a.namesFold(r.Source)
	}
	c.admitRows(rows...)
	if got := enumerate(c.tracker.unknownTitles()); got != "/b.log on 201 hosts of sender ship" {
		t.Errorf("with an accepted path and a further host: %s", got)
	}
}

func TestTracker_PoolsTheDevicesOfARelay(t *testing.T) {
	c := newCluster(t)
	rows := make([]source.Row, 40)
	for i := range rows {
		rows[i].Source = gate
		rows[i].Name = fmt.Sprint("gate", i)
	}
	c.admitRows(rows...)
	if titles := c.tracker.unknownTitles(); len(titles) != len(rows) {
		t.Errorf("got %v", titles)
	}
}

// The lines of a sender of Testudo 0.4 have one source, and later one for each host.
func TestTracker_PassesAWiderSourceOn(t *testing.T) {
	c := newCluster(t)
	sender := source.Source{Kind: source.HTTP, Name: "ship", AgentID: "000"}
	host := source.Source{Kind: source.HTTP, Name: "web1", Address: "ship", AgentID: "000"}
	c.send(2*day, "a", sender)
	c.tracker.records[sender.Key()].IsAccepted = true
	c.admitRows(source.Row{Source: host, Wider: sender.Key()})
	c.send(time.Hour, "a", host)
	c.expect("")
	if !c.tracker.records[host.Key()].IsAccepted {
		t.Error("the acceptance is lost")
	}
	c.wait(time.Hour)
	c.expect("began")
}

func TestSnapshot_PagesAndNamesGaps(t *testing.T) {
	table := source.NewTable("a", 1)
	for i := range 21 * 101 {
		e := event.Event{
			AgentID:  agent.ID(1 + i/101).String(),
			Location: fmt.Sprint("(web) any->/", i),
			Received: time.Now(),
			Full:     "door 7",
			Log:      "door 7",
		}
		table.Shard(0).Count(&e, source.Unknown)
	}
	cluster := &fanout.Cluster{Self: "a", Expected: func() []string { return []string{"b"} }}
	node := Node{Table: func() (*source.Table, bool) { return table, false }, Enrolled: func() int { return 21 }}
	c := node.takeSnapshot(t.Context(), cluster)
	limited := viewer{sees: func(s source.Source) bool { return s.AgentID == "007" }}
	list := c.list(t.Context(), c.items(), Query{Offset: 99, Limit: 5}, limited, nil)
	got := fmt.Sprint(len(c.sources), list.Total, len(list.Sources), list.Complete, list.Sources[0].Shapes, list.Gaps)
	if want := "2100 100 1 false [{door 1  false}] [{a its table is full, and leaves out sources of agent 007} {b it isn't connected}]"; got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}

func TestReadTable_IsBounded(t *testing.T) {
	endless := func(context.Context, question) (answer, error) {
		return answer{Rows: make([]source.Row, rowsPerAnswer)}, nil
	}
	if all, _ := readTable(t.Context(), endless, 5000); len(all.Rows) != 5000 || len(all.Full) == 0 {
		t.Errorf("it keeps %d rows; full: %v", len(all.Rows), all.Full)
	}
}

func TestReadTable_GetsAllPages(t *testing.T) {
	table := source.NewTable("a", 1)
	for i := range 2 * rowsPerAnswer {
		table.Shard(0).Count(&event.Event{AgentID: agent.ID(1 + i).String(), Location: "(web) any->/a", Received: time.Now()}, source.Understood)
	}
	node := Node{Table: func() (*source.Table, bool) { return table, false }}
	if all, err := readTable(t.Context(), node.answer, 2*rowsPerAnswer); len(all.Rows) != 2*rowsPerAnswer || len(all.Full) > 0 {
		t.Errorf("%d rows, %v; full: %v", len(all.Rows), err, all.Full)
	}
}

func TestTracker_LargeFleetIsWatchedAndRarelySaved(t *testing.T) {
	const agents = 3000
	c := newCluster(t)
	commits := 0
	for hour := range 12 {
		in := round{snapshot: &snapshot{c.nodes, map[string]*sourceTotal{}}, now: c.now.Add(time.Duration(hour) * time.Hour), step: time.Hour}
		for i := range 4 * agents {
			s := source.Source{Kind: source.File, Name: fmt.Sprint("/", i%4), AgentID: agent.ID(1 + i/4).String()}
			if hour >= i%2 {
				in.add("a", answer{Now: in.now, Rows: []source.Row{{Source: s, Last: in.now}}})
			}
		}
		c.tracker.admit(in.snapshot, agents, in.now)
		check.Must(t, c.tracker.update(in))
		check.Must(t, c.tracker.save(c.tracker.unsaved(), func(values ledger.Records) error {
			commits++
			maps.Copy(c.stored, values)
			return nil
		}))
	}

	c.restart()
	if len(c.tracker.records) != 4*agents || commits > 10 {
		t.Errorf("%d records after %d commits", len(c.tracker.records), commits)
	}
}

func TestTracker_DropsTheLogsOfAFormerNode(t *testing.T) {
	c := newCluster(t)
	c.send(2*day, "b", source.Source{Kind: source.File, Name: "/var/log/syslog", AgentID: "000", LocalTo: "b"})
	c.wait(time.Hour)
	c.expect("began")
	delete(c.nodes, "b")
	delete(c.lasts, "b")
	c.wait(orphanTime + 5*time.Minute)
	c.expect("")
	if len(c.tracker.records) != 0 {
		t.Errorf("left: %v", c.tracker.records)
	}
}

func TestTracker_EphemeralAgentHasNoSilentSources(t *testing.T) {
	for isEphemeral, want := range map[bool]int{false: 1, true: 0} {
		c := newCluster(t)
		c.agent.IsEphemeral = isEphemeral
		c.send(2*day, "a", file("/var/log/shop.log"))
		c.wait(2 * time.Hour)
		if len(c.alerts) != want {
			t.Errorf("ephemeral: %t; got the alerts %q", isEphemeral, c.alerts)
		}
	}
}
