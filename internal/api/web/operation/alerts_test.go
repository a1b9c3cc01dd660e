package operation

import (
	"context"
	"encoding/json"
	"net/http"
	"reflect"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/api/contract"
	"testudo/internal/api/functions/alertsearch"
	"testudo/internal/api/functions/searchapi"
	"testudo/internal/testkit/sample"
)

// fakeAlerts records the last request, and answers it after a delay.
type fakeAlerts struct {
	request searchapi.Request
	answer  searchapi.Answer
	delay   time.Duration
}

func (f *fakeAlerts) Run(ctx context.Context, _ alertsearch.User, r searchapi.Request) (*searchapi.Answer, error) {
	f.request = r
	select {
	case <-time.After(f.delay):
		return &f.answer, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

func TestAlerts_UseEveryParameter(t *testing.T) {
	alerts := &fakeAlerts{}
	c := newFakeCluster(func(cfg *Config) { cfg.Alerts = alerts })
	sent := func(s sample.Request) searchapi.Request {
		c.ask(t, admin, s.Line(), "")
		return alerts.request
	}
	for _, op := range contract.All() {
		for _, p := range op.Params {
			if op.Tag != "Alerts" || len(op.Calls) > 0 || p.In == contract.InPath || p.Name == "pretty" || p.Name == "wait_for_complete" {
				continue
			}
			s := sample.Of(op, testHome, true)
			full := sent(s)
			s.Query.Del(p.Name)
			if reflect.DeepEqual(sent(s), full) {
				t.Errorf("%s ignores %s", op, p.Name)
			}
		}
	}
}

func TestAlerts_NeverPassForWholeUnlessTheyAre(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const alert = `{"data":{"__wazuh_datetime__":"<b>"}}`
		alerts := &fakeAlerts{delay: time.Minute}
		c := newFakeCluster(func(cfg *Config) { cfg.Alerts = alerts })
		for _, test := range []struct {
			query  string
			answer searchapi.Answer
			status int
			want   string
		}{
			{"", searchapi.Answer{}, http.StatusInternalServerError, `Add wait_for_complete=true, or search a shorter period.", "error": 3021}`},
			{"progress=true", searchapi.Answer{Search: &searchapi.Search{Now: "T"}}, http.StatusOK, `repeat the request with now=T","error":2}`},
			{"wait_for_complete=true", searchapi.Answer{}, http.StatusOK, `see data.gaps","error":2}`},
			{"wait_for_complete=true", searchapi.Answer{Complete: true, Items: []searchapi.Item{{Alert: json.RawMessage(alert)}}}, http.StatusOK, alert + `}]},"error":0}`},
		} {
			alerts.answer = test.answer
			if a := c.ask(t, admin, "GET /alerts?"+test.query, ""); a.Status != test.status || !strings.Contains(string(a.Bytes()), test.want) {
				t.Errorf("%s: got %d %s, want %d %s", test.query, a.Status, a.Bytes(), test.status, test.want)
			}
		}
	})
}

func TestAlerts_RefuseUsersWhoMayReadNoAgent(t *testing.T) {
	for entries, want := range map[string]int{
		``:                           http.StatusForbidden,
		`"agent:group:web": "allow"`: http.StatusOK,
		`"agent:group:web": "allow", "agent:id:*": "deny"`:   http.StatusForbidden,
		`"agent:id:*": "deny", "agent:group:web": "allow"`:   http.StatusOK,
		`"agent:group:web": "allow", "agent:id:001": "deny"`: http.StatusOK,
	} {
		if a := newFakeCluster().ask(t, userWith(t, `"agent:read": {`+entries+`}`), "GET /alerts", ""); a.Status != want {
			t.Errorf("%s: got %d, want %d", entries, a.Status, want)
		}
	}
}
