package control

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/agents/link/keepalive"
	"testudo/internal/agents/link/traffic"
	"testudo/internal/installation/wazuhversion"
)

// An agent that sends a keep-alive every 20 s, as agents do since 4.13, must stay
// connected. That holds for the 20 s before its first keep-alive too, and although the
// database delays writing keep-alives to the agent's row.
func TestKeepalive_Every20Seconds(t *testing.T) {
	const interval = 20 * time.Second
	synctest.Test(t, func(t *testing.T) {
		store, files := openStore(t, 1), &fakeStore{sums: map[string]string{"default": "aa"}}
		h := New(Config{Store: store, Files: files, Groups: &MasterGroups{Store: store}, Events: &fakeEvents{}, Node: "m1", Host: "vm"})
		h.Attach(silentSender{})
		run(t, h)
		disconnected := func() string {
			time.Sleep(interval)
			page, err := store.DisconnectSilent(t.Context(), 0, interval+time.Second, "synced")
			if err != nil {
				t.Fatal(err)
			}
			return string(page.JSON)
		}
		h.Control(peer(1), []byte(startupMark))
		for i := range 6 {
			if got := disconnected(); got != "[]" {
				t.Fatalf("after %d keep-alives: disconnected %s", i, got)
			}
			h.Control(peer(1), keepAlive("Linux", "aa"))
		}
		time.Sleep(interval)
		if disconnected() == "[]" {
			t.Error("the agent stays connected without keep-alives")
		}
	})
}

func TestData_ServicePack(t *testing.T) {
	for own, want := range map[wazuhversion.Release]string{wazuhversion.Baseline: "", wazuhversion.Newest: "7"} {
		r := keepalive.Parse([]byte("Linux |a |x86_64 [SLES|sles: 15-SP7] - Wazuh v4.7.5\n"))
		if got := orEmpty(New(Config{Release: wazuhversion.NewCurrent(own)}).data(1, &r, true).OSMinor); got != want {
			t.Errorf("%s: os_minor is %q, want %q", own, got, want)
		}
	}
	r := keepalive.Parse([]byte("Linux |a |x86_64 [SLES|sles: 15-SP6] - Wazuh v4.14.3\n"))
	if got := orEmpty(New(Config{}).data(1, &r, true).OSMinor); got != "6" {
		t.Errorf("a later agent in an older home: os_minor is %q", got)
	}
}

// The counters that Handler.Queue returns stay consistent when writes fail and are retried.
func TestQueue_CountersAddUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := &fakeStore{}
		h, _, _ := newHandler(m)
		m.fail(errors.New("no database"))
		h.Control(peer(1), []byte(startupMark))
		h.Control(peer(1), keepAlive("Linux", "aa"))
		h.Control(peer(1), keepAlive("Linux", "bb"))
		run(t, h)
		time.Sleep(3 * retryDelay)
		if got := h.Queue(); got != (traffic.ControlQueue{Inserted: 2, Replaced: 1}) {
			t.Errorf("without a database: %+v", got)
		}
		m.fail(nil)
		time.Sleep(3 * retryDelay)
		if got := h.Queue(); got.Processed != 2 || got.Usage() != 0 {
			t.Errorf("with the database: %+v", got)
		}
	})
}
