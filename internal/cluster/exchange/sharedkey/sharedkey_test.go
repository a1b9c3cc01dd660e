package sharedkey

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/cluster/transport/member"
	"testudo/internal/cluster/transport/operator"
	"testudo/internal/cluster/transport/session"
	"testudo/internal/installation/config"
	"testudo/internal/installation/ledger"
	"testudo/internal/platform/confine"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/ledgertest"
	"testudo/internal/testkit/memnet"
)

const (
	first  = "first_key_0123456789abcdefghijkl"
	second = "second_key_0123456789abcdefghijk"
	third  = "third_key_0123456789abcdefghijkl"
)

// cluster runs one master at a time, and its workers. Each start reads the node's home anew.
type cluster struct {
	*Master
	t        *testing.T
	dir      string
	network  *memnet.Network
	log      *check.Log
	members  *member.Master
	stops    map[string]func()
	joined   []string
	eligible []string
	absent   atomic.Pointer[[]string]
}

func inCluster(t *testing.T, test func(c *cluster)) {
	synctest.Test(t, func(t *testing.T) {
		c := &cluster{t: t, dir: t.TempDir(), network: memnet.New(), log: check.NewLog(), stops: map[string]func(){}}
		test(c)
		for _, key := range []string{first, second, third} {
			if c.log.Count(key) > 0 {
				t.Errorf("the log has a key:\n%s", c.log)
			}
		}
	})
}

// edit gives a node an ossec.conf with this key, which may be empty.
func (c *cluster) edit(name, key string) {
	home := filepath.Join(c.dir, name)
	check.Must(c.t, os.MkdirAll(home+"/etc", 0o750), os.MkdirAll(home+"/queue/db", 0o750),
		os.WriteFile(filepath.Join(home, config.ConfPath), []byte("<ossec_config><cluster><key>"+key+"</key></cluster></ossec_config>"), 0o600))
}

func (c *cluster) config(name string) *config.Config {
	cfg, _ := config.Load(config.LoadOptions{Home: filepath.Join(c.dir, name)})
	return cfg
}

func (c *cluster) holder(name string) *Holder {
	c.stop(name)
	if _, err := os.Stat(filepath.Join(c.dir, name)); err != nil {
		c.edit(name, first)
	}
	home, err := confine.Open(filepath.Join(c.dir, name))
	check.Must(c.t, err)
	c.t.Cleanup(func() { _ = home.Close() })
	return NewHolder(c.config(name), home, new(sync.Mutex))
}

func (c *cluster) run(name string, tasks ...func(context.Context) error) {
	ctx, cancel := context.WithCancel(c.t.Context())
	var running sync.WaitGroup
	for _, task := range tasks {
		running.Go(func() { _ = task(ctx) })
	}
	c.stops[name] = func() { cancel(); running.Wait() }
	c.t.Cleanup(c.stops[name])
	time.Sleep(time.Minute)
}

func (c *cluster) stop(name string) {
	if stop := c.stops[name]; stop != nil {
		stop()
		synctest.Wait()
	}
}

// lead stops the master, and starts the named node in its place.
func (c *cluster) lead(name string, lease ledger.Lease) {
	if c.Master != nil {
		c.stop(c.cfg.Name)
	}
	holder := c.holder(name)
	m, err := NewMaster(c.t.Context(), MasterConfig{
		Name: name, Holder: holder, Tables: ledgertest.Master(holder.home, lease), Log: c.log.Logger(),
		HasIdentity: func(name string) bool { return slices.Contains(c.joined, name) },
		Absent:      func() []string { return *cmp.Or(c.absent.Load(), new([]string)) }, Eligible: func() []string { return c.eligible },
	})
	check.Must(c.t, err)
	members := member.NewMaster(member.MasterConfig{
		NodeName: name, Cluster: "wazuh", Keys: m.Keys, RefusesKey: holder.Refuses, Log: c.log.Logger(),
		Limits: member.AdmissionLimits{Connections: 16, PerAddress: 16, StrangersPerAddress: 16},
	}, m)
	ln, err := c.network.Listen("10.0.0.1:1516")
	check.Must(c.t, err)
	c.Master, c.members = m, members
	c.run(name, m.Run, func(ctx context.Context) error { return members.Serve(ctx, ln) })
}

// work starts a worker. One whose name begins with "wazuh" knows no extensions.
func (c *cluster) work(name string) {
	holder := c.holder(name)
	c.run(name, member.NewWorker(member.WorkerConfig{
		Hello: session.Hello{Name: name, Cluster: "wazuh", Type: "worker", Version: "4.7.5"}, Master: "10.0.0.1", Port: 1516,
		Key: holder.Key, Plain: strings.HasPrefix(name, "wazuh"), Log: c.log.Logger(),
		Dial: func(ctx context.Context, address string) (net.Conn, error) {
			return c.network.Host("10.0.0.2").DialContext(ctx, "tcp", address)
		},
	}, &Worker{Holder: holder}).Run)
}

// ask sends a request, and compares the report with want: the number of previous keys, and
// each node with its key and a "-" if it isn't connected.
func (c *cluster) ask(request Request, want string) (r Report) {
	c.t.Helper()
	payload, _ := json.Marshal(request)
	answer, err := operator.Handle(Command, c.Handle)(c.t.Context(), payload)
	check.Must(c.t, err, json.Unmarshal(answer, &r))
	got := fmt.Sprint(r.Previous)
	for _, n := range r.Nodes {
		got += " " + n.Name + ":" + string(n.Key) + map[bool]string{false: "-"}[n.Connected]
	}
	if got != want {
		c.t.Fatalf("report %q, want %q\n%s", got, want, c.log)
	}
	return r
}

func (c *cluster) want(report string) Report {
	c.t.Helper()
	time.Sleep(time.Minute)
	return c.ask(Request{}, report)
}

func (c *cluster) wantKey(key string, names ...string) {
	c.t.Helper()
	for _, name := range names {
		if got := c.config(name).Cluster.Key.Reveal(); got != key {
			c.t.Errorf("%s has the key %q, want %q", name, got, key)
		}
	}
}

func TestRotate_CutsNobodyOff(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.lead("a", nil)
		c.work("on")
		c.work("off")
		c.work("wazuh")
		c.stop("off")
		c.ask(Request{Rotate: true, Key: second}, "1 off:previous- on:current wazuh:previous")
		c.ask(Request{Rotate: true, Key: third}, "1 off:previous- on:current wazuh:previous")
		c.lead("a", nil)
		c.want("1 off:previous- on:current wazuh:previous")
		c.work("off")
		c.wantKey(third, "a", "on", "off")
		c.edit("wazuh", third)
		c.work("wazuh")
		c.want("0 off:current on:current wazuh:current")
		c.work("intruder")
		c.want("0 off:current on:current wazuh:current")
		c.wantKey(first, "intruder")
	})
}

func TestRotate_RandomKeyRetireAndForget(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.lead("a", nil)
		c.absent.Store(&[]string{"unseen"})
		c.work("wazuh")
		c.ask(Request{Rotate: true}, "1 unseen:previous- wazuh:previous")
		if key := c.config("a").Cluster.Key.Reveal(); key == first || !config.IsClusterKey(key) {
			t.Errorf("the new key is %q", key)
		}
		c.absent.Store(nil)
		if known, err := c.Forget(t.Context(), "unseen"); !known || err != nil {
			t.Errorf("Forget: %t, %v", known, err)
		}
		check.Must(t, c.retire(t.Context()))
		synctest.Wait()
		c.ask(Request{}, "0 wazuh:retired-")
		c.lead("a", nil)
		c.want("0 wazuh:retired-")
	})
}

func TestRotate_SurvivesFailover(t *testing.T) {
	inCluster(t, func(c *cluster) {
		l := new(ledgertest.Ledger)
		c.eligible, c.joined = []string{"a", "b", "c", "d"}, []string{"c", "d"}
		c.lead("a", l.Elect())
		c.work("b")
		c.work("wazuh")
		c.stop("b")
		c.ask(Request{Rotate: true, Key: second}, "1 b:previous- wazuh:previous")
		c.lead("b", l.Elect()) // it has missed the rotation
		c.work("a")
		c.want("1 a:current wazuh:previous")
		c.edit("c", "")
		c.lead("c", l.Elect()) // it has joined, and has no key
		c.want("1 a:current b:current- wazuh:previous")
		c.lead("d", l.Elect()) // it has an identity and an outdated key
		c.want("1 a:current b:current- wazuh:previous")
		c.wantKey(second, "a", "b", "c", "d")
	})
}

func TestKey_EntersLedgerOnlyWhenUsed(t *testing.T) {
	inCluster(t, func(c *cluster) {
		l := new(ledgertest.Ledger)
		c.joined = []string{"a", "b"}
		c.lead("a", l.Elect())
		c.edit("b", "")
		c.lead("b", l.Elect())
		c.work("wazuh")
		if c.want("0").HasKey {
			t.Error("b has a key")
		}
		c.log.Want(t, "testudo ctl rotate key --key-file")
		c.ask(Request{Rotate: true, Key: first}, "0")
		c.want("0 wazuh:current")
	})
}

func TestKey_EditedByHandWins(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.lead("a", nil)
		c.work("w")
		c.ask(Request{Rotate: true, Key: second}, "0 w:current")
		c.edit("a", first)
		c.lead("a", nil)
		c.want("0 w:retired-")
		c.edit("w", first)
		c.work("w")
		c.want("0 w:current")
		c.edit("a", "")
		c.lead("a", nil)
		c.want("0 w:retired-")
		c.wantKey("", "a")
	})
}

func TestRotate_OutlastsARestore(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.lead("a", nil)
		c.work("w")
		backup := c.store.All()
		c.ask(Request{Rotate: true, Key: second}, "0 w:current")
		c.stop("a")

		restored, _ := keepKeys(ledger.Restore{Present: c.store.All(), Backup: backup})
		check.Must(t, c.store.Commit(t.Context(), restored))
		c.edit("a", first) // ossec.conf goes back
		c.lead("a", nil)
		c.want("0 w:current")
		c.wantKey(second, "a", "w")

		c.edit("a", first) // now it is an operator's edit
		c.lead("a", nil)
		c.want("0 w:retired-")
	})
}

func TestRotate_WorkerThatCantWriteKeepsItsKey(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.lead("a", nil)
		c.work("w")
		check.Must(t, os.Remove(filepath.Join(c.dir, "w", config.ConfPath)))
		if r := c.ask(Request{Rotate: true, Key: second}, "1 w:previous"); !strings.Contains(r.Nodes[0].Remedy("a"), "no such file") {
			t.Errorf("report %+v", r)
		}
		c.edit("w", first)
		c.want("0 w:current")
	})
}

func TestRotate_Refusals(t *testing.T) {
	inCluster(t, func(c *cluster) {
		refused := func(key, want string) {
			t.Helper()
			before := c.config("a").Cluster.Key.Reveal()
			if err := c.rotate(t.Context(), key); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("got %v, want %q", err, want)
			}
			c.wantKey(before, "a")
		}
		c.lead("a", nil)
		refused("short", "32 letters")
		for i := range maxKeys {
			name := fmt.Sprint("wazuh", i)
			c.edit(name, c.config("a").Cluster.Key.Reveal())
			c.work(name)
			if i < maxKeys-1 {
				check.Must(t, c.rotate(t.Context(), ""))
			}
		}
		refused("", "--retire")
		c.stop("a")
		c.eligible = []string{"wazuh0"}
		c.lead("a", nil)
		refused("", "wazuh0 may become the master")
	})
}

func TestRefuse_AppliesAtOnce(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.lead("a", nil)
		c.work("w")
		c.cfg.Holder.SetRefuses(true)
		synctest.Wait()
		c.ask(Request{}, "0 w:current-")
		c.want("0 w:current-")
		c.log.Want(t, "Could not connect to master: the master accepts only nodes with an identity")
		c.cfg.Holder.SetRefuses(false)
		c.want("0 w:current")
	})
}

func FuzzOpen(f *testing.F) {
	own, err := kem().GenerateKey()
	check.Must(f, err)
	f.Add([]byte(first))
	f.Add([]byte("</key><port>1</port><key>_______"))
	f.Fuzz(func(t *testing.T, data []byte) {
		if _, err := open(own, data); err == nil {
			t.Error("took a key that wasn't encrypted")
		}
		payload, err := seal(own.PublicKey(), config.Secret(data))
		check.Must(t, err)
		if key, err := open(own, payload); (err == nil) != config.IsClusterKey(string(data)) || err == nil && key.Reveal() != string(data) {
			t.Errorf("%q: %v", data, err)
		}
	})
}

func TestReport_SaysWhetherTheKeyWasShared(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.lead("a", nil)
		before := c.want("0")
		c.work("w")
		if after := c.want("0 w:current"); before.WasShared || !after.WasShared {
			t.Errorf("before: %+v; after: %+v", before, after)
		}
	})
}
