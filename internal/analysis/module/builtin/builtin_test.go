package builtin

import (
	"fmt"
	"testing"

	"testudo/internal/analysis/event"
	"testudo/internal/installation/config"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/moduletest"
)

// memo keeps the first answer to each question, except to the one that a crash loses.
type memo struct {
	answers map[string]string
	lost    string
}

func (m memo) Settle(question, answer string) string {
	if first, ok := m.answers[question]; ok && question != m.lost {
		return first
	}
	m.answers[question] = answer
	return answer
}

// An event that is analysed again after a crash reaches the rules as it did the first time, even
// if the database already has its change.
func TestDecode_Replay(t *testing.T) {
	const (
		save   = "rootcheck save 1800000000 Bad file"
		first  = "sql SELECT id FROM pm_event WHERE date_first = 1800000000 LIMIT 1"
		oldSum = "1:33188:0:0:aa:bb:root:root:1:7"
		newSum = "2:33188:0:0:cc:dd:root:root:2:7"
	)
	type answers = map[string]string
	for name, test := range map[string]struct {
		message, lost string
		before, after answers
	}{
		"new finding":            {"9:Bad file", "", answers{save: "ok 2"}, answers{save: "ok 1"}},
		"new finding, no answer": {"9:Bad file", "new", answers{save: "ok 2"}, answers{save: "ok 1", first: `ok [{"id":1}]`}},
		"old finding, no answer": {"9:Bad file", "new", answers{save: "ok 1"}, answers{save: "ok 1", first: "ok []"}},
		"file of an old agent":   {"8:" + newSum + " /f", "", answers{"syscheck load /f": "ok " + oldSum + "!0:1"}, answers{"syscheck load /f": "ok " + newSum + "!1:2"}},
		"file":                   {message: `8:{"type":"event","data":{"path":"/f","mode":"realtime","type":"added","timestamp":1,"attributes":{"type":"file","size":1,"checksum":"a"}}}`},
		"inventory":              {message: `d:{"type":"dbsync_hotfixes","operation":"INSERTED","data":{"hotfix":"KB1"}}`},
		"check": {
			`p:{"type":"check","id":11,"policy":"P","policy_id":"p","check":{"id":7,"title":"T","result":"failed"}}`, "",
			answers{"sca query 7": "ok found passed"}, answers{"sca query 7": "ok found failed"},
		},
		"scan": {
			`p:{"type":"summary","scan_id":1,"name":"P","policy_id":"p","file":"f","passed":1,"failed":1,"invalid":0,"total_checks":2,` +
				`"score":50,"start_time":1,"end_time":2,"hash":"new","hash_file":"h"}`, "",
			answers{"sca query_scan p": "ok found old 1", "sca query_policy p": "ok not found", "sca query_results p": "ok found new"},
			answers{"sca query_scan p": "ok found new 1", "sca query_policy p": "ok not found", "sca query_results p": "ok found new"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			m := memo{answers{}, test.lost}
			decode := func(database answers) string {
				e, node := moduletest.Parse(t, test.message[:2]+"[001] (web) any->syscollector"+test.message[1:]), moduletest.Node{Answers: database}
				e.Memo = m
				toRules, err := New(Options{Env: node.Env(), Settings: new(config.Analysis)}).Worker().Decode(t.Context(), e)
				check.Must(t, err)
				if !toRules || len(e.Dynamic) == 0 {
					t.Fatalf("the rules get nothing: %q", node.Traffic)
				}
				return fmt.Sprint(e.FirstSeen, e.Dynamic, e.Log)
			}
			if want, got := decode(test.before), decode(test.after); got != want {
				t.Errorf("got %s, want %s", got, want)
			}
		})
	}
}

func TestDecode_NotesTextLostAfterNUL(t *testing.T) {
	for _, kind := range "58defpu" {
		for value, want := range map[string]event.Cut{`a\u0000b`: event.CutValue, `a\u0000`: 0} {
			place := "syscollector"
			if kind == 'e' {
				place = "wodle_cis-cat"
			}
			e, node := moduletest.Parse(t, fmt.Sprintf(`%c:[001] (web) any->%s:{"name":"%s"}`, kind, place, value)), moduletest.Node{}
			_, _ = New(Options{Env: node.Env(), Settings: new(config.Analysis)}).Worker().Decode(t.Context(), e) // the message lacks all else
			if e.Cut != want {
				t.Errorf("kind %c, value %s: cut %v, want %v", kind, value, e.Cut, want)
			}
		}
	}
}
