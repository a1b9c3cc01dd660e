package drain

import (
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/cluster/exchange/balance"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/status"
	"testudo/internal/testkit/check"
)

type fakePort struct {
	agents int
	closed string
}

func (p *fakePort) TurnAway(reason string)        { p.closed, p.agents = reason, 0 }
func (p *fakePort) TakeBack(string)               { p.closed = "" }
func (p *fakePort) Shed(n int, _, _ bool)         { p.agents -= n }
func (p *fakePort) Count() (staying, leaving int) { return p.agents, 0 }

func newHome(t *testing.T) *os.Root {
	home, err := os.OpenRoot(t.TempDir())
	check.Must(t, err)
	t.Cleanup(func() { home.Close() })
	check.Must(t, home.MkdirAll("queue/db", 0o750))
	return home
}

// start returns the Keeper of a node that has just started.
func start(home *os.Root) (*Keeper, *fakePort, *check.Log) {
	p, log := new(fakePort), check.NewLog()
	return New(Config{Name: "a", Home: home, Port: p, WhyClosed: func() string { return p.closed }, Health: status.NewBoard(), Log: log.Logger()}), p, log
}

func expect(t *testing.T, k *Keeper, o balance.Order, want balance.State) {
	t.Helper()
	if got := k.Apply(o); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestKeeper_DrainOutlastsARestart(t *testing.T) {
	home := newHome(t)
	k, p, _ := start(home)
	p.agents = 50
	drained := balance.State{Closed: reason, Drained: true, Had: 50}
	expect(t, k, balance.Order{Drained: new(true)}, drained)
	k, _, _ = start(home)
	expect(t, k, balance.Order{}, drained)
	if all := k.cfg.Health.All(); len(all) != 1 || !strings.Contains(all[0].Remedy, "ctl undrain a") {
		t.Errorf("conditions: %+v", all)
	}
	expect(t, k, balance.Order{Drained: new(false)}, balance.State{Had: 50, Early: true})
	if k, p, _ = start(home); p.closed != "" || k.cfg.Health.Worst() != 0 {
		t.Error("the node is drained again")
	}
}

func TestKeeper_RemembersItsAgentsUntilTheyAreBack(t *testing.T) {
	for name, end := range map[string]func(*Keeper, *fakePort){
		"they return":        func(_ *Keeper, p *fakePort) { p.agents = 95 },
		"the master is done": func(k *Keeper, _ *fakePort) { k.Apply(balance.Order{Settled: true}) },
		"no master helps":    func(*Keeper, *fakePort) { time.Sleep(forgetTime) },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				home := newHome(t)
				k, p, _ := start(home)
				p.agents = 120
				expect(t, k, balance.Order{Shed: 20}, balance.State{Agents: 100})
				for range 2 { // a second crash doesn't lower the count
					k, p, _ = start(home)
					p.agents = 10
					expect(t, k, balance.Order{Settled: true}, balance.State{Agents: 10, Had: 100, Early: true})
				}
				time.Sleep(returnTime)
				expect(t, k, balance.Order{}, balance.State{Agents: 10, Had: 100})
				end(k, p)
				expect(t, k, balance.Order{}, balance.State{Agents: p.agents})
			})
		})
	}
}

func TestKeeper_SaysWhatItCannotReadOrSave(t *testing.T) {
	home := newHome(t)
	for _, text := range []string{"{", `{"version":2,"drained":true}`} {
		check.Must(t, home.WriteFile(layout.Drain, []byte(text), 0o640))
		if _, p, log := start(home); p.closed != "" || !strings.Contains(log.String(), "drain it again") {
			t.Errorf("%s: closed %q; log %s", text, p.closed, log)
		}
	}
	k, _, _ := start(home)
	check.Must(t, home.RemoveAll("queue"))
	check.Must(t, home.WriteFile("queue", nil, 0o640))
	if s := k.Apply(balance.Order{Drained: new(true)}); s.Closed == "" || s.Unsaved == "" {
		t.Errorf("%+v", s)
	}
}
