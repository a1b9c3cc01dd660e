package findmaster

import (
	"context"
	"errors"
	"io/fs"
	"reflect"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/cluster/transport/member"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/peertest"
)

func TestTheListFollowsTheMaster(t *testing.T) {
	inWorld(t, func(w *world) {
		worker := w.startCluster()
		for _, list := range [][]Master{three, three[:2], nil, three} {
			w.nodes["a"].Set(list)
			synctest.Wait()
			saved, err := load(w.home)
			if !slices.Equal(worker.finder.Masters(), list) || !slices.Equal(saved, list) || errors.Is(err, fs.ErrNotExist) != (list == nil) {
				w.Errorf("sent %v; the worker has %v, and saved %v, %v", list, worker.finder.Masters(), saved, err)
			}
		}
		w.wantSessions(worker, 1)
	})
}

func TestADamagedListIsReplaced(t *testing.T) {
	inWorld(t, func(w *world) {
		check.Must(w, save(w.home, []Master{{Name: "no address"}}))
		w.startCluster().lines.Want(w.T, "Ignoring the saved list of masters")
		if saved, err := load(w.home); !slices.Equal(saved, three) {
			w.Errorf("saved %v, %v", saved, err)
		}
	})
}

func TestAnUnsavedListStillWorks(t *testing.T) {
	inWorld(t, func(w *world) {
		check.Must(w, w.home.Remove("queue/db"))
		worker := w.startCluster()
		worker.lines.Want(w.T, "Can't save the list of masters")
		w.kill("a")
		check.Must(w, w.home.Mkdir("queue/db", 0o750))
		w.elect(2, "b", "c")
		w.wantRoute(worker, promptly, member.Route{Address: "b:1516", Term: 2})
		if saved, err := load(w.home); !slices.Equal(saved, three) {
			w.Errorf("the next session saved %v, %v", saved, err)
		}
	})
}

func TestWazuhWorkersNoticeNothing(t *testing.T) {
	inWorld(t, func(w *world) {
		w.open("a")
		a := w.elect(1, "a")
		conn, err := w.dial(w.Context(), "a:1516")
		check.Must(w, err)
		old := peertest.New(w.T, conn)
		old.OK("hello", "old wazuh worker 4.7.5")
		a.Set(three[:1])
		synctest.Wait()
		if err := a.Invite(w.Context(), "old", "old:1516"); err == nil || !strings.Contains(err.Error(), "it runs Wazuh") {
			w.Errorf("Invite: %v", err)
		}
		old.Quiet(time.Minute)
	})
}

func TestInvite(t *testing.T) {
	inWorld(t, func(w *world) {
		w.open("a")
		a := w.elect(1, "a")
		got, answers := make(chan Invitation, 3), make(chan error, 1)
		worker := w.startWorker(func(cfg *WorkerConfig) {
			cfg.Invited = func(_ context.Context, i Invitation) error { got <- i; return <-answers }
		})
		want := func(name, text string) {
			w.Helper()
			if err := a.Invite(w.Context(), name, "w1:1517"); (err == nil) != (text == "") || err != nil && !strings.Contains(err.Error(), text) {
				w.Errorf("got %v, want %q", err, text)
			}
		}
		answers <- nil
		// The worker is still connecting, so Invite must wait for it.
		want("w1", "")
		if i := <-got; !reflect.DeepEqual(i, Invitation{Address: "w1:1517", Masters: three}) {
			w.Errorf("the invitation is %+v", i)
		}
		answers <- errors.New("etc/masters.key is missing;\ncopy it")
		want("w1", "etc/masters.key is missing; copy it")
		want("w1", "send the invitation") // no answer is queued, so the request times out
		want("w1", "the previous request is still running")
		answers <- nil
		want("w2", "it isn't connected")
		worker.stop()
		synctest.Wait()
		want("w1", "it isn't connected")
	})
}

func TestInvalidMessages(t *testing.T) {
	for _, text := range []string{
		``, `{}`, `{"masters":null}`, `[]`,
		`{"masters":[{"name":"a","address":"no port"}]}`,
		`{"masters":[{"address":"a:1"}]}`,
		`{"masters":[{"name":"a\nERROR","address":"a:1"}]}`,
		`{"masters":[],"address":"\u001b"}`,
		`{"masters":[` + strings.Repeat(`{"name":"a","address":"a:1"},`, maxMasters) + `{"name":"a","address":"a:1"}]}`,
		`{"masters":[]}` + strings.Repeat(" ", maxMessage),
	} {
		if m, err := parseMessage([]byte(text)); err == nil {
			t.Errorf("%.80s is accepted as %v", text, m)
		}
	}
}

// FuzzMessage checks that every valid list of masters survives a round trip through encode
// and parseMessage.
func FuzzMessage(f *testing.F) {
	f.Add(message{Masters: three, Address: "w1:1516"}.encode())
	f.Add([]byte(`{"masters":[{"name":"a","address":"[::1]:1516","later":1}]}`))
	f.Fuzz(func(t *testing.T, data []byte) {
		m, err := parseMessage(data)
		if err != nil {
			return
		}
		if again, err := parseMessage(m.encode()); err != nil || !reflect.DeepEqual(again, m) {
			t.Errorf("%+v became %+v, %v", m, again, err)
		}
	})
}
