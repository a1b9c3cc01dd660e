package member

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/testkit/check"
	"testudo/internal/testkit/memnet"
	"testudo/internal/testkit/peertest"
)

// The introductions of earlier releases, shortened.
const (
	introduction04 = `{"features": ["push", "digest", "fingerprint", "keys", "conditions", "farewell"]}`
	introduction05 = `{"features": ["push", "digest", "fingerprint", "keys", "conditions", "farewell"], "release": "0.5"}`
)

func TestMaster_RefusesAnOutdatedWorker(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		w := newWorld(t, nil)
		old := w.join("w1")
		old.Send(2, "testudo", introduction04)
		old.WantClosed()
		synctest.Wait()
		w.lines.Want(t, "Refused the worker, because it runs a Testudo release before 0.5; upgrade it to 0.5 first.")
		if strings.Contains(w.lines.String(), "Unhandled") {
			t.Errorf("the log has a second error:\n%s", w.lines)
		}
		r, _ := w.Refused("w1")
		if cause, _, _ := SplitRefusal(r.Numbered); w.names() != "" || !strings.HasSuffix(cause, "upgrade it to 0.5 first") {
			t.Errorf("members %q, refusal %+v", w.names(), r)
		}

		time.Sleep(outdatedTime - time.Second)
		w.dial("10.0.0.2").Refused("hello", "w1 wazuh worker 4.7.5", "upgrade it to 0.5 first")

		time.Sleep(time.Second)
		if got := w.join("w1").OK("testudo", introduction05); !strings.Contains(got, `"release":"0.`) {
			t.Errorf("the master introduces itself with %s", got)
		}
		if list := w.Members(); len(list) != 1 || !list[0].Testudo || len(w.Refusals()) != 0 {
			t.Errorf("members %+v, refusals %+v", list, w.Refusals())
		}
	})
}

func TestWorker_RefusesAnOutdatedMaster(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		network := memnet.New()
		ln, err := network.Listen(masterAddress)
		check.Must(t, err)
		defer ln.Close()
		worker := startWorker(t, network.Host("10.0.0.2").DialContext, "w1", nil)
		answer := func(introduction string) *peertest.Peer {
			conn, err := ln.Accept()
			check.Must(t, err)
			master := peertest.New(t, conn)
			master.Reply("hello", "ok", "Client w1 added")
			master.Reply("testudo", "ok", introduction)
			synctest.Wait()
			return master
		}

		answer(introduction04).WantClosed()
		wantProblem(t, worker, "the master runs a Testudo release before 0.5, so upgrade it to 0.5 first", "docs/upgrading.md")
		if strings.Contains(worker.lines.String(), "Successfully connected") {
			t.Errorf("the worker calls itself connected:\n%s", worker.lines)
		}

		defer answer(introduction05).Close()
		if worker.Connected().IsZero() {
			t.Errorf("the worker refuses 0.5: %+v", worker.Problem())
		}
	})
}
