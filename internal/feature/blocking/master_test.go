package blocking

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/netip"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/agents/link/eventqueue"
	"testudo/internal/agents/link/listener"
	"testudo/internal/analysis/respond/block"
	"testudo/internal/api/call/rbac"
	"testudo/internal/api/functions/agentapi"
	"testudo/internal/cluster/exchange/fanout"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/errcode"
	"testudo/internal/platform/statefile"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/long"
)

const moment = 10 * time.Second

// inWorld runs a test with one agent for each group.
func inWorld(t *testing.T, test func(*testing.T, *world), groups ...string) {
	synctest.Test(t, func(t *testing.T) { test(t, newWorld(t, groups...)) })
}

func TestBlock_LastsItsTimeWithoutAGap(t *testing.T) {
	long.SkipUnderRace(t)
	for duration, maxCommands := range map[string]int{"1m": 2, "90s": 3, "4m": 7, "14m": 3, "47m": 7, "3h": 3, "4h": 2, "30h": 3} {
		t.Run(duration, func(t *testing.T) {
			inWorld(t, func(t *testing.T, w *world) {
				m, id := w.machines[0], w.block(duration)
				until := w.get(id).Until
				w.pass(time.Until(until)-2*shortRound, func() {
					w.want(id, "active: 1 confirmed")
					if m.entries[intruder].ends.After(until.Add(overshoot)) {
						t.Fatalf("the agent's timer runs until %v, beyond %v", m.entries[intruder].ends, until)
					}
				})
				w.pass(moment)
				w.want(id, "expired: 1 unblocked")
				if m.commands > maxCommands {
					t.Errorf("%d commands, want at most %d", m.commands, maxCommands)
				}
				w.pass(keepDeleted + moment)
				if !w.master.state.isIdle() {
					t.Errorf("the master isn't idle: %+v", w.master.state.agentBlocks)
				}
			}, "web")
		})
	}
}

func TestBlock_WaitsForTheAgentsSharedFiles(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		m := w.machines[0]
		m.isReceiving = true
		id := w.block("1h")
		w.pass(moment)
		if m.commands > 0 {
			t.Error("the agent has got a command without the file that lists it")
		}
		m.isReceiving = false
		w.pass(time.Minute)
		w.want(id, "active: 1 confirmed")
	}, "web")
}

func TestBlock_NamesEachOutcome(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		broken, mute, away, old, own := w.machines[1], w.machines[2], w.machines[3], w.machines[4], w.machines[5]
		broken.isBroken, mute.isMute, away.link, old.host.Version, own.own = true, true, 0, "Wazuh v4.1.5", intruder
		id := w.block("4h")
		w.pass(moment)
		w.want(id, "active: 1 failed, 1 disconnected, 2 skipped, 1 waiting, 1 confirmed")
		w.pass(time.Hour)
		w.want(id, "active: 1 failed, 1 no answer, 1 disconnected, 2 skipped, 1 confirmed")
		if detail := w.get(id).Agents[0].Detail; !strings.Contains(detail, "iptables") {
			t.Errorf("the failure is %q", detail)
		}

		w.connect(away)
		w.enrol("web")
		w.pass(moment)
		w.want(id, "active: 1 failed, 1 no answer, 2 skipped, 3 confirmed")

		own.link = 0
		w.pass(moment)
		w.want(id, "active: 1 failed, 1 no answer, 1 disconnected, 1 skipped, 3 confirmed")

		away.link = 0
		w.lift(id)
		w.pass(2 * moment)
		w.want(id, "lifted: 2 may still block, 3 unblocked")
		w.connect(away)
		w.pass(4 * time.Hour)
		w.want(id, "lifted: 1 ended unconfirmed")
		if away.blocks(intruder) || mute.blocks(intruder) || old.commands+own.commands > 0 || broken.commands != 2 {
			t.Errorf("an agent still blocks, or got needless commands: %+v %+v %+v %+v %+v", away, mute, old, own, broken)
		}
	}, "web", "web", "web", "web", "web", "web")
}

func TestBlock_ReturnsAfterWhateverEndsIt(t *testing.T) {
	for name, accident := range map[string]func(*world, *machine){
		"a restart": func(w *world, m *machine) {
			clear(m.entries)
			w.connect(m)
		},
		"a reload":                      func(_ *world, m *machine) { m.reload() },
		"a shorter configured response": func(_ *world, m *machine) { m.run(intruder, 5*time.Second, 0) },
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(_ *testing.T, w *world) {
				id := w.block("4h")
				w.pass(moment)
				accident(w, w.machines[0])
				w.pass(probeInterval + moment)
				w.want(id, "active: 1 confirmed")
			}, "web")
		})
	}
}

func TestBlock_IsNotConfirmedAfterAnUnseenReload(t *testing.T) {
	for name, story := range map[string]func(*world, *machine){
		"new shared files": func(w *world, m *machine) {
			w.node.ExpectReload(m.host.ID)
			w.pass(2 * shortRound) // the old process takes the repeated command
			m.reload()
			m.isBusy = true
			w.pass(reloadTime + 2*shortRound)
		},
		"soon after it has connected": func(w *world, m *machine) {
			m.link = 0
			w.pass(probeInterval)
			w.connect(m)
			w.pass(moment)
			m.reload()
			w.pass(probeInterval + moment)
		},
		"before its first answer": func(w *world, m *machine) {
			m.isBusy = true
			w.connect(m)
			w.pass(moment)
			m.reload()
			m.isBusy = false
			w.pass(probeInterval + moment)
		},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(_ *testing.T, w *world) {
				id := w.block("4h")
				w.pass(moment)
				story(w, w.machines[0])
				w.want(id, "active: 1 confirmed")
			}, "web")
		})
	}
}

// An agent also lists an address whose block has failed, and then aborts each further run.
func TestBlock_AnAbortIsNoConfirmation(t *testing.T) {
	inWorld(t, func(_ *testing.T, w *world) {
		m := w.machines[0]
		m.isBroken = true
		m.run(intruder, time.Hour, 0)
		id := w.block("4h")
		w.pass(2 * moment)
		w.want(id, "active: 1 failed")
		w.connect(m)
		w.pass(2 * moment)
		w.want(id, "active: 1 failed")

		m.isBroken = false
		w.block("4h")
		w.pass(2 * moment)
		w.want(id, "active: 1 confirmed")
	}, "web")
}

func TestFailover_LosesNoAnswerAndOpensNoGap(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		m, id := w.machines[0], w.block("4h")
		w.tick(shortRound)
		_, err := w.node.answer(t.Context(), question{Agents: []agent.ID{1}}) // a master reads the report, and dies
		check.Must(t, err)
		w.failOver()
		w.pass(moment)
		w.failOver()
		w.connect(m)
		w.pass(time.Minute, func() {
			if !m.blocks(intruder) {
				t.Fatal("the block has a gap")
			}
		})
		w.want(id, "active: 1 confirmed")
		if m.commands != 2 || len(w.node.reports) > 0 {
			t.Errorf("%d commands, and the node keeps %v", m.commands, w.node.reports)
		}
	}, "web")
}

func TestLift_SaysWhatRemains(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.machines[1].offenders = true
		long, short := w.block("7d"), w.block("15m")
		w.pass(moment)
		w.lift(long)
		w.pass(moment)
		w.want(long, "lifted: 3 under another block")
		if ends := w.machines[0].entries[intruder].ends; time.Until(ends) > 16*time.Minute {
			t.Errorf("the agent's timer still runs until %v", ends)
		}
		w.machines[2].isBroken = true
		w.lift(short)
		w.pass(2 * moment)
		w.want(short, "lifted: 2 may still block, 1 unblocked")
	}, "web", "web", "web")
}

func TestBlock_FollowsTheAgentsAndTheGuard(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		group, err := w.tryBlock(rbac.All(), block.Request{IP: intruder, Group: "web", Reason: "a"})
		check.Must(t, err)
		named, err := w.tryBlock(rbac.All(), block.Request{IP: "2001:db8::1", Agents: []string{"lab003", "4"}, Reason: "a"})
		check.Must(t, err)
		w.machines[1].host.Groups = []string{"lab"}
		w.machines[2].host.Name = "successor"
		w.machines[3].host.Platform = "windows"
		w.pass(moment)
		w.want(group.ID, "active: 1 confirmed")
		w.want(named.ID, "active: 1 skipped")
		if w.machines[1].blocks(intruder) {
			t.Error("an agent that has left the group still blocks")
		}

		w.machines[0].own = intruder
		w.connect(w.machines[0])
		w.pass(moment)
		w.want(group.ID, "active: 1 skipped")
		if w.machines[0].blocks(intruder) {
			t.Error("an agent that has got the address still blocks it")
		}

		w.protected[intruder] = "it is trusted"
		w.pass(moment)
		if b := w.get(group.ID); b.State != block.Lifted || b.LiftedBecause != "it is trusted" {
			t.Errorf("the block of a trusted address: %+v", b)
		}
	}, "web", "web", "lab", "lab")
}

func TestBlock_OutlastsADoubtOfTheGuard(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		id := w.block("15m")
		w.pass(moment)
		w.doubt = "it may be trusted"
		w.connect(w.machines[0]) // so that it needs the command again
		w.pass(moment)
		w.want(id, "active: 1 confirmed")
		if _, err := w.tryBlock(rbac.All(), block.Request{IP: "192.0.2.9", Group: "web", Reason: "a"}); err == nil {
			t.Error("a new block is accepted")
		}
	}, "web")
}

// The listener paces its agents only if its input is a spool.
func TestTap_StaysASpool(t *testing.T) {
	n := NewNode(nil)
	_, ofSpool := n.Tap(struct{ eventqueue.Spool }{}).(eventqueue.Spool)
	_, ofSocket := n.Tap(struct{ listener.Events }{}).(eventqueue.Spool)
	if !ofSpool || ofSocket {
		t.Errorf("the tap of a spool is one: %t; that of a socket: %t", ofSpool, ofSocket)
	}
}

func TestBlock_AClockThatGoesBackDoesNotProlongIt(t *testing.T) {
	inWorld(t, func(_ *testing.T, w *world) {
		const year = 365 * 24 * time.Hour
		id := w.block("15m")
		w.pass(moment)
		r, h := w.master.state.blocks[id], w.agentBlock(w.machines[0])
		for _, stamp := range []*time.Time{&r.Created, &r.Until, &h.Timer, &h.Order.First, &h.Order.Last, &h.Proof.Until} {
			*stamp = stamp.Add(year)
		}
		w.master.state.putBlock(r)
		w.master.state.putAgentBlock(h)
		w.pass(14 * time.Minute)
		w.want(id, "active: 1 confirmed")
		w.pass(2 * time.Minute)
		w.want(id, "expired: 1 unblocked")
	}, "web")
}

func codeOf(err error) errcode.Code {
	if e, ok := errors.AsType[*errcode.Error](err); ok {
		return e.Code
	}
	return 0
}

func TestAddBlock_Refuses(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.protected["192.0.2.1"] = "it is a node"
		for want, r := range map[string]block.Request{
			"ip: ":                {IP: "192.0.2.0/24", All: true, Reason: "a"},
			"duration: ":          {IP: intruder, All: true, Duration: "31d", Reason: "a"},
			"reason: ":            {IP: intruder, All: true, Reason: "a\nb"},
			"exactly one":         {IP: intruder, All: true, Group: "web", Reason: "a"},
			"absent":              {IP: intruder, Group: "absent", Reason: "a"},
			"nobody":              {IP: intruder, Agents: []string{"001", "nobody"}, Reason: "a"},
			"000 is a node":       {IP: intruder, Agents: []string{"0"}, Reason: "a"},
			"it is a node":        {IP: "::ffff:192.0.2.1", All: true, Reason: "a"},
			"you are connected":   {IP: "198.51.100.1", All: true, Reason: "a"},
			"unspecified address": {IP: "0.0.0.0", All: true, Reason: "a"},
		} {
			if _, err := w.tryBlock(rbac.All(), r); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("%+v: got %v, want %q", r, err, want)
			}
		}
		if w.machines[0].commands > 0 || len(w.master.state.blocks) > 0 {
			t.Error("a refused block has an effect")
		}
	}, "web")
}

func TestUserOfOneGroup(t *testing.T) {
	const hidden = "hidden-group" // the hyphen keeps a block's random id from containing the name
	permissions := func(more string) rbac.Permissions {
		p, err := rbac.Parse(json.RawMessage(`{"rbac_mode":"white","agent:read":{"agent:group:web":"allow"}` + more + `}`))
		check.Must(t, err)
		return p
	}
	reader, blocker := permissions(""), permissions(`,"agent:block":{"agent:group:web":"allow"}`)
	inWorld(t, func(t *testing.T, w *world) {
		all := w.block("4h")
		other, err := w.tryBlock(rbac.All(), block.Request{IP: "192.0.2.77", Group: hidden, Reason: "a secret"})
		check.Must(t, err)
		own, err := w.tryBlock(blocker, block.Request{IP: "192.0.2.8", All: true, Reason: "mine"})
		check.Must(t, err)
		w.pass(moment)
		if own.All || !own.MayLift || !w.machines[0].blocks("192.0.2.8") || w.machines[1].blocks("192.0.2.8") {
			t.Errorf("'all' reaches beyond the user's agents: %+v", own)
		}
		list, err := decode[block.List](w.master.getBlocks(t.Context(), callOf(blocker), listArgs{}))
		check.Must(t, err)
		shown, err := decode[block.Block](w.master.getBlock(t.Context(), callOf(blocker), blockArgs{ID: all}))
		check.Must(t, err)
		text := fmt.Sprint(*list, *shown)
		if list.Total != 2 || shown.Total != 1 || shown.MayLift || strings.Contains(text, "a secret") || strings.Contains(text, hidden) {
			t.Errorf("the user sees too much: %s", text)
		}

		lift := func(p rbac.Permissions, id string) error {
			_, err := w.master.liftBlock(t.Context(), callOf(p), liftArgs{ID: id})
			return err
		}
		add := func(p rbac.Permissions, r block.Request) error {
			r.IP, r.Reason = "192.0.2.9", "a"
			_, err := w.tryBlock(p, r)
			return err
		}
		for i, c := range []struct {
			err  error
			want errcode.Code
		}{
			{lift(blocker, all), errcode.PermissionDenied},
			{lift(blocker, other.ID), errcode.UnknownBlock},
			{lift(reader, own.ID), errcode.PermissionDenied},
			{add(reader, block.Request{Group: "web"}), errcode.PermissionDenied},
			{add(blocker, block.Request{Group: hidden}), errcode.PermissionDenied},
			{add(blocker, block.Request{Group: "absent"}), errcode.PermissionDenied},
			{add(blocker, block.Request{Agents: []string{"002"}}), errcode.UnknownAgent},
			{add(blocker, block.Request{Group: "web"}), 0},
			{lift(blocker, own.ID), 0},
		} {
			if codeOf(c.err) != c.want {
				t.Errorf("case %d: got %v, want %d", i, c.err, c.want)
			}
		}
	}, "web", hidden)
}

func TestNode_SpeaksOnlyForItsAgents(t *testing.T) {
	ip, s := netip.MustParseAddr(intruder), newState(nil)
	h := agentBlock{Agent: 1, IP: ip}
	sent := h.send(time.Hour, time.Now(), "a", "s")
	s.putAgentBlock(h)
	f := &fleet{
		byID:    map[agent.ID]*agentapi.Host{1: {ID: 1, Presence: agentapi.Presence{Node: "a"}}},
		watched: map[string][]agent.ID{"a": {1}, "b": {2}},
	}
	f.take(map[string]answer{"b": {Sessions: map[agent.ID]string{1: "s"}}}, []fanout.Gap{})
	s.apply(f, "b", []report{{1, block.Report{IP: ip, Result: block.Added, Tag: sent.Tag}}}, time.Now())
	if len(f.sessions) > 0 || s.agentBlocks[h.address()].Proof != (proof{}) {
		t.Errorf("another node has spoken for the agent: %v, %+v", f.sessions, s.agentBlocks)
	}
}

func TestBounds(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		m, id := w.machines[0], w.block("4h")
		for range maxReportsPerAgent + 5 {
			m.log("delete", "192.0.2.1", 0, "Ended")
		}
		w.tick(shortRound)
		if len(w.node.reports) != maxReportsPerAgent {
			t.Errorf("the node keeps %d reports", len(w.node.reports))
		}
		r := w.master.state.blocks[id]
		for i := range maxActive + maxEnded + 5 {
			r.ID, r.IP = fmt.Sprint(i), netip.AddrFrom4([4]byte{10, 0, byte(i >> 8), byte(i)})
			if i == maxActive-1 {
				r.State = block.Expired
			}
			w.master.state.putBlock(r)
		}
		w.pass(shortRound)
		if len(w.master.state.blocks) != maxActive+maxEnded || m.commands != 1+maxAgentCommands {
			t.Errorf("%d blocks, %d commands", len(w.master.state.blocks), m.commands)
		}
		if _, err := w.tryBlock(rbac.All(), block.Request{IP: "192.0.2.9", All: true, Reason: "a"}); codeOf(err) != errcode.AddressNotBlocked {
			t.Errorf("one block too many: %v", err)
		}
	}, "web")
}

func TestCheckRecord(t *testing.T) {
	if err := checkRecord("block/a", []byte(`{"version":2}`)); !errors.Is(err, statefile.ErrTooNew) {
		t.Errorf("a later format: %v", err)
	}
	if checkRecord("block/a", []byte(`{"version":1}`)) == nil || checkRecord("other", []byte(`{"ip":"192.0.2.1"}`)) == nil {
		t.Error("a damaged record passes")
	}
}

func FuzzCutResponseLog(f *testing.F) {
	for event, want := range map[string]string{
		`1:[007] (a) any->/var/ossec/logs/active-responses.log:a: b`:         "a: b",
		`1:[007] (a) 2001|:db8|:|:1->active-response\active-responses.log:a`: "a",
		`1:[007] (a) any->/var/log/auth.log:user ->active-responses.log:a`:   "",
		`8:[007] (a) any->active-responses.log:a`:                            "",
	} {
		if id, line, ok := cutResponseLog([]byte(event)); string(line) != want || ok != (id == 7) {
			f.Errorf("%s: got %v, %q, %v", event, id, line, ok)
		}
		f.Add([]byte(event))
	}
	f.Fuzz(func(t *testing.T, event []byte) {
		if _, line, ok := cutResponseLog(event); ok && !strings.HasSuffix(string(event), "active-responses.log:"+string(line)) {
			t.Errorf("%q has the line %q", event, line)
		}
	})
}
