package departure

import (
	"context"
	"errors"
	"maps"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/analysis/notify/forward"
	"testudo/internal/cluster/exchange/authority"
	"testudo/internal/cluster/transport/session"
	"testudo/internal/installation/identity"
	"testudo/internal/platform/sorted"
	"testudo/internal/testkit/check"
)

// stopping is an ephemeral worker without a master.
type stopping struct {
	*Steps
	log      *check.Log
	isMarked bool // in the bucket
}

func newStopping(t *testing.T) *stopping {
	ca, err := identity.NewAuthority(nil)
	check.Must(t, err)
	own := identity.New()
	certificate, err := ca.IssueEphemeral("w", own.PublicKey(), time.Now().Add(time.Hour))
	check.Must(t, err)
	own.Credentials = identity.Credentials{Chain: [][]byte{certificate, ca.Chain[0]}, Trust: identity.Trust{Authority: ca.Fingerprint()}}
	holder, err := identity.Open(t.TempDir())
	check.Must(t, err)
	check.Must(t, holder.Save(own))

	s := &stopping{log: check.NewLog()}
	s.Steps = &Steps{Node: Node{
		Identity: holder, Master: new(Worker), Log: s.log.Logger(),
		Unanalysed:  func() int { return 0 },
		Undelivered: func(time.Time) []forward.Unfinished { return nil },
		CloseAlerts: func() error { return nil },
		WatchAgents: func() func() int { return func() int { return 1 } },
		MarkLeft: func(context.Context, identity.Fingerprint) error {
			s.isMarked = true
			return nil
		},
	}}
	return s
}

func TestSteps(t *testing.T) {
	for name, c := range map[string]struct {
		prepare  func(*stopping)
		obstacle string
	}{
		"nothing waits": {prepare: func(*stopping) {}},
		"a long backlog that shrinks": {prepare: func(s *stopping) {
			end := time.Now().Add(4 * patience)
			s.Unanalysed = func() int { return max(int(time.Until(end)/time.Second), 0) }
		}},
		"a stalled analysis": {func(s *stopping) { s.Unanalysed = func() int { return 5 } }, "it had events left to analyse"},
		"a store that is down": {func(s *stopping) {
			s.Undelivered = func(time.Time) []forward.Unfinished {
				return []forward.Unfinished{{Name: "mail"}, {Name: "bucket", Error: "refused"}, {Name: "chat"}}
			}
		}, "it had alerts left for bucket (refused)"},
		"no bucket": {func(s *stopping) { s.CloseAlerts = func() error { return errors.New("it has no bucket") } }, "it has no bucket"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newStopping(t)
				c.prepare(s)
				s.Begin()
				s.Analyse(t.Context())
				s.Deliver(t.Context())
				s.Leave(t.Context())
				own, _ := s.Identity.Identity()
				hasFinished := c.obstacle == ""
				if s.obstacle != c.obstacle || own.HasLeft != hasFinished || s.isMarked != hasFinished {
					t.Errorf("the obstacle is %q; marked in the home: %v, and in the bucket: %v", s.obstacle, own.HasLeft, s.isMarked)
				}
				s.log.Want(t, c.obstacle)
			})
		})
	}
}

func TestSteps_ARestartIsNoDeparture(t *testing.T) {
	s := newStopping(t)
	s.Leave(t.Context())
	if own, _ := s.Identity.Identity(); own.HasLeft || s.isMarked {
		t.Error("it has left")
	}
}

// fakeCluster has absent ephemeral workers, whose keys are their names.
type fakeCluster struct {
	workers   map[string]authority.Ephemeral
	absent    map[string]bool
	marked    map[string]bool
	uploaded  map[string]bool
	questions int // to the bucket
}

func (c *fakeCluster) Ephemerals() map[string]authority.Ephemeral { return maps.Clone(c.workers) }

func (c *fakeCluster) HasIssued(name string) bool { return c.workers[name].Key != "" }

func (c *fakeCluster) SetObstacle(_ context.Context, key identity.Fingerprint, obstacle string) error {
	c.workers[string(key)] = authority.Ephemeral{Name: string(key), Key: key, Obstacle: obstacle}
	return nil
}

func (c *fakeCluster) RevokeEphemeral(_ context.Context, key identity.Fingerprint) (bool, error) {
	delete(c.workers, string(key))
	return true, nil
}

func (*fakeCluster) TakeFinalReport(context.Context, *session.Session) error { return nil }

func (c *fakeCluster) CheckUploaded(_ context.Context, node string) error {
	if !c.uploaded[node] {
		return errors.New("the bucket lacks its alerts")
	}
	return nil
}

func (c *fakeCluster) HasMarkedLeft(_ context.Context, node string, _ identity.Fingerprint) (bool, error) {
	c.questions++
	return c.marked[node], nil
}

func TestMaster_AnAbsentWorkerNeedsItsMarkAndItsAlerts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &fakeCluster{
			workers:  map[string]authority.Ephemeral{},
			absent:   map[string]bool{"finished": true, "killed": true, "incomplete": true, "ordinary": true},
			marked:   map[string]bool{"finished": true, "incomplete": true, "ordinary": true},
			uploaded: map[string]bool{"finished": true, "killed": true, "ordinary": true},
		}
		for _, name := range []identity.Fingerprint{"finished", "killed", "incomplete"} {
			check.Must(t, c.SetObstacle(t.Context(), name, ""))
		}
		var left []string
		m := &Master{
			Register: c, Alerts: c, Log: check.NewLog().Logger(),
			Absent: func() []string { return sorted.Keys(c.absent) },
			Left:   func(node string) { left = append(left, node) },
			Forget: func(_ context.Context, node string) (bool, error) {
				delete(c.absent, node)
				return true, nil
			},
		}
		runFor := func(d time.Duration) string {
			ctx, cancel := context.WithTimeout(t.Context(), d)
			defer cancel()
			check.Must(t, m.Run(ctx))
			return strings.Join(left, " ")
		}
		if got := runFor(time.Hour); got != "finished" || c.absent["finished"] || c.workers["incomplete"].Obstacle == "" || c.questions > 140 {
			t.Errorf("%q has left; %+v", got, c)
		}
		c.uploaded["incomplete"] = true
		if got := runFor(2 * rechecks.Max); got != "finished incomplete" || len(m.revoked) != 0 || len(m.checks) != 1 {
			t.Errorf("%q have left; %+v", got, c)
		}
	})
}

func FuzzNotice(f *testing.F) {
	f.Add([]byte(`{"obstacle":"it has no bucket"}`))
	f.Add([]byte(`{"obstacle":"` + strings.Repeat("<", 2*maxObstacle) + `"}`))
	f.Fuzz(func(t *testing.T, text []byte) {
		n, err := parseNotice(text)
		if err != nil {
			return
		}
		again, err := parseNotice(n.encode())
		if err != nil || len(n.Obstacle) > maxObstacle+len("…") || (again.Obstacle == "") != (n.Obstacle == "") {
			t.Errorf("%q became %q: %v", n, again, err)
		}
	})
}
