package control

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/agents/keepalive"
	"testudo/internal/agents/traffic"
	"testudo/internal/installation/release"
)

func TestStartup_FollowsTheRelease(t *testing.T) {
	h, line, _ := newHandler(&fakeStore{})
	var refused []string
	h.c.Release, h.c.TooNew = new(release.Current), func(_, version string) { refused = append(refused, version) }
	startup := []byte(startupMark + `{"version":"v4.14.7"}`)
	h.Control(peer(1), startup)
	h.c.Release.Set(release.Newest)
	h.Control(peer(1), startup)
	if replies := line.take(); len(refused) != 1 || refused[0] != "v4.14.7" || replies[1] != string(ackMessage) {
		t.Errorf("refused %q, replied %q", refused, replies)
	}
}

func TestData_ServicePack(t *testing.T) {
	for own, want := range map[release.Release]string{release.Baseline: "", release.Newest: "7"} {
		r := keepalive.Parse([]byte("Linux |a |x86_64 [SLES|sles: 15-SP7] - Wazuh v4.7.5\n"))
		if got := orEmpty(New(Config{Release: release.NewCurrent(own)}).data(1, &r, true).OSMinor); got != want {
			t.Errorf("%s: os_minor is %q, want %q", own, got, want)
		}
	}
}

// The counters of the queue add up, also when writes fail and are repeated.
func TestQueue(t *testing.T) {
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
