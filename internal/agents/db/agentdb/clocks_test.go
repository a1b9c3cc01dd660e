package agentdb

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/installation/agent"
	"testudo/internal/testkit/check"
)

func TestSetRelayedInfo_MovesBetweenClocks(t *testing.T) {
	for _, leads := range [][2]int64{{0, 0}, {0, -120}, {0, 7200}, {7200, 0}, {-7200, 0}, {7200, -7200}} {
		t.Run(fmt.Sprint(leads), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := start(t)
				insert(t, s, 1)
				report := func(from int, age int64, status agent.Status, want int) {
					t.Helper()
					now := time.Now().Unix()
					check.Must(t, s.SetRelayedInfo(t.Context(), fullReport(1, 1, fmt.Sprint("w", from), now+leads[from]-age, status)))
					if r, _ := s.roster.get(1); r.node != fmt.Sprint("w", want) || r.keepalive > now {
						t.Errorf("the agent is at %s, heard %d s ago; want w%d", r.node, now-r.keepalive, want)
					}
				}
				report(0, 0, agent.Active, 0)
				time.Sleep(20 * time.Second)
				report(1, 0, agent.Active, 1)
				report(0, 5, agent.Active, 1) // a delayed report from the old node
				report(0, 5, agent.Disconnected, 1)
				time.Sleep(5 * time.Minute)
				report(0, 305, agent.Active, 1) // a report delayed by five minutes
				report(0, 0, agent.Active, 0)   // the agent has moved back to w0
				checkRoster(t, s)
			})
		})
	}
}

func TestNodeClocks_AreBounded(t *testing.T) {
	var c nodeClocks
	for i := range maxMoves + 1 {
		c.observe(fmt.Sprint(i), 0)
		c.moved(agent.ID(i), "w1")
	}
	if len(c.byNode) > maxClocks || len(c.previousNode) > maxMoves {
		t.Errorf("%d clocks, %d moves", len(c.byNode), len(c.previousNode))
	}
}

func TestDisconnectSilent_IgnoresWallClocks(t *testing.T) {
	for _, lead := range []int64{-7200, 0, 7200} {
		synctest.Test(t, func(t *testing.T) {
			s := start(t)
			insert(t, s, 2)
			check.Must(t, s.SetSyncInfo(t.Context(), fullReport(1, 2, "w1", time.Now().Unix()+lead, agent.Active)))
			time.Sleep(61 * time.Second)
			check.Must(t, s.SetSyncInfo(t.Context(), fullReport(1, 1, "w1", time.Now().Unix()+lead, agent.Active)))
			check.Must(t, s.write(t.Context(), false, func(t *tx) error { t.reloadRoster(); return nil }))
			page, err := s.DisconnectSilent(t.Context(), 0, time.Minute, synced)
			if err != nil || string(page.JSON) != `[{"id":2}]` {
				t.Errorf("clock %d s ahead: disconnected %s, %v", lead, page.JSON, err)
			}
		})
	}
}

func TestUnknownTimes_BecomeNow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, ctx, now := start(t), t.Context(), time.Now().Unix()
		for id, added := range map[agent.ID]int64{1: 0, 2: now + 7200, 3: now - 50} {
			check.Must(t, s.FollowAgents(ctx, []NewAgent{{ID: id, Name: "restored", DateAdd: added}}))
		}
		check.Must(t, s.InsertAgent(ctx, NewAgent{ID: 4, Name: "of-1970"}))
		check.Must(t, s.SetSyncInfo(ctx, []byte(`[{"id":4,"name":"a","connection_status":"disconnected","group_config_status":"synced"}]`)))
		time.Sleep(time.Second)
		check.Must(t, s.FillUnknownTimes(ctx))
		for id, want := range map[agent.ID][2]int64{1: {now, 0}, 2: {now, 0}, 3: {now - 50, 0}, 4: {now + 1, now + 1}} {
			if r, _ := s.roster.get(id); [2]int64{r.addedAt, r.disconnectedAt} != want {
				t.Errorf("agent %v: added %d, disconnected %d; want %v", id, r.addedAt, r.disconnectedAt, want)
			}
		}
		checkRoster(t, s)
	})
}

func TestGroups_AreSentAfterTheClockWasSetBack(t *testing.T) {
	s, ctx := start(t), t.Context()
	check.Must(t, s.InsertAgent(ctx, NewAgent{ID: 1, Name: "a", DateAdd: time.Now().Unix() + 7200}))
	check.Must(t, s.InsertGroup(ctx, "web"))
	check.Must(t, s.SetGroups(ctx, GroupChange{Mode: GroupsOverride, Sync: syncReq, Data: []AgentGroups{{ID: 1, Groups: []string{"web"}}}}))
	pending, _, err := s.PendingGroups(ctx)
	check.Must(t, err)
	all, err := s.AllGroups(ctx)
	check.Must(t, err)
	page, err := s.SyncGroups(ctx, GroupsQuery{Condition: GroupsAll})
	check.Must(t, err)
	if got := fmt.Sprintf("%s %s %s", pending, all, page.JSON); strings.Count(got, `"web"`) != 3 {
		t.Error(got)
	}
}
