package alertsearch

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/rbac"
	"testudo/internal/api/call/result"
	"testudo/internal/installation/agent"
	"testudo/internal/testkit/check"
)

const withoutAgent2 = `{"rbac_mode":"black","agent:read":{"agent:id:002":"deny"}}`

// quotingLines returns alerts of agent 001. The data of agent 002 and of the former holder
// "payroll" is "secret" and 4711.
func quotingLines() (lines []string) {
	add := func(a testAlert, members string) {
		a.agent = 1
		a.age = time.Duration(len(lines)) * time.Second
		lines = append(lines, strings.Replace(a.line(), `"full_log"`, members+`"full_log"`, 1))
	}
	echo := func(name, alert string) {
		command := `{"command":"add","parameters":{"extra_args":[],"alert":` + strings.TrimSpace(alert) + `}}`
		add(testAlert{name: name, log: "active-response/bin/block: " + command, data: command}, "")
	}
	origin := func(id, name string) string { return fmt.Sprintf(`"%s/%x"`, id, agent.HashName(name)) }
	add(testAlert{name: "mixed", data: `{"sigma":{"group":"g","measure":"4711"}}`},
		`"previous_output":"secret\nmine\nsecret","previous_agents":["002","003","?"],`)
	add(testAlert{name: "own", data: `{"sigma":{"measure":"12"}}`},
		`"previous_output":"mine","previous_agents":[`+origin("003", "Web-003")+`,"001"],`)
	add(testAlert{name: "released"}, `"previous_output":"secret\nmine",`)
	add(testAlert{name: "sum", data: `{"sigma":{"measure":"4711"}}`}, `"previous_agents":["001","002"],`)
	add(testAlert{name: "diff"}, `"previous_output":"Previous output:\nports","previous_log":"ports",`)
	echo("echo", testAlert{agent: 2, log: "secret", data: `{"user":"secret"}`}.line())
	echo("mixed-echo", lines[0])
	echo("own-echo", testAlert{agent: 1, log: "mine"}.line())
	add(testAlert{name: "former", data: `{"sigma":{"measure":"4711"}}`},
		`"previous_output":"secret","previous_agents":[`+origin("001", "payroll")+`],`)
	echo("former-lines-echo", lines[len(lines)-1])
	echo("former-echo", strings.Replace(testAlert{agent: 1, log: "secret"}.line(), "Web-001", "payroll", 1))
	add(testAlert{name: "plain", log: "mine"}, "")
	return lines
}

// wantNoSecret checks that the hidden data is neither shown, nor changes an answer.
func (w *world) wantNoSecret(t *testing.T) {
	t.Helper()
	reader := user(t, withoutAgent2)
	for _, text := range []string{
		"secret",
		"*secret*",
		"previous_output:secret",
		"full_log:secret",
		"4711",
		"data.sigma.measure:>=4711",
		"data.parameters.alert.data.user:secret",
		"previous_agents:002",
	} {
		if len(w.find(admin, text, 20, "").Rows) == 0 {
			t.Errorf("%s finds nothing for the administrator", text)
		}
		for _, text := range []string{text, "not " + text} {
			got := w.find(reader, text, 20, "")
			want := w.find(reader, strings.NewReplacer("secret", "absent", "4711", "9999", "002", "009").Replace(text), 20, "")
			if fmt.Sprint(names(got), got.Counts, got.Gaps) != fmt.Sprint(names(want), want.Counts, want.Gaps) {
				t.Errorf("%s finds %q, but an absent value finds %q", text, names(got), names(want))
			}
		}
	}
	all := w.ask(reader, Query{Rows: 20, JSON: true, Groups: 5})
	tops := w.ask(reader, Query{Top: []string{earlierField, measureField, "data.parameters.alert.data.user"}, Values: 9})
	shown := fmt.Sprint(all.Rows, all.Groups, tops.Top)
	for _, row := range all.Rows {
		a, err := w.Alert(t.Context(), reader, row.Node, row.Position)
		check.Must(t, err)
		shown += fmt.Sprint(a)
		if !json.Valid([]byte(a.JSON)) || row.Description == "mixed" && a.Withheld == "" || row.Description == "diff" && a.Withheld != "" {
			t.Errorf("got %+v", a)
		}
	}
	feed, err := w.Follow(t.Context(), reader, Query{Since: "1h"}, "")
	check.Must(t, err)
	shown += fmt.Sprint(feed.Rows)
	showsSecret := strings.Contains(shown, "secret") || strings.Contains(shown, `"4711"`)
	if len(all.Rows) != len(quotingLines()) || showsSecret || strings.Contains(fmt.Sprint(tops.Top), "4711") {
		t.Errorf("the reader gets %s", shown)
	}
}

func TestWithhold_Files(t *testing.T) {
	w := newWorld(t, "a", "b")
	w.retirePayroll()
	today := daysAgo(0)
	w.nodes[1].write(today, strings.Join(quotingLines(), ""))
	w.wantNoSecret(t)
	w.nodes[1].compress(today)
	w.nodes[1].index()
	w.wantNoSecret(t)
	reader := user(t, withoutAgent2)
	wantNames(t, w.find(reader, "mine", 20, ""), "mixed own own-echo plain")
	wantNames(t, w.find(reader, "data.sigma.measure:* or previous_output:ports or withheld", 20, ""), "own diff")
	wantNames(t, w.find(reader, "previous_agents:003/* or previous_agents:001/*", 20, ""), "own")
}

// outdatedNodes answers like nodes that don't withhold anything.
type outdatedNodes struct{ *world }

func (o outdatedNodes) Call(ctx context.Context, r *dapi.Request) dapi.Answer {
	r.Permissions = rbac.All()
	a := o.world.Call(ctx, r)
	if plain, ok := a.Result.(*result.Plain); ok {
		plain.Body = bytes.ReplaceAll(plain.Body, []byte(`"withholds"`), []byte(`"unknown"`))
	}
	return a
}

func TestWithhold_RefusesOutdatedNodes(t *testing.T) {
	w := newWorld(t, "a", "b")
	w.retirePayroll()
	w.cfg.Calls = outdatedNodes{w}
	w.nodes[1].write(daysAgo(0), strings.Join(quotingLines(), ""))
	reader := user(t, withoutAgent2)
	found := w.find(reader, "secret or mine", 20, "")
	wantNames(t, found, "")
	wantGaps(t, found, "a: "+errOutdated.Error(), "b: "+errOutdated.Error())
	if a, err := w.Alert(t.Context(), reader, "b", at(daysAgo(0), 0)); a != nil || !errors.Is(err, errOutdated) {
		t.Errorf("got %+v, %v", a, err)
	}
	feed, err := w.Follow(t.Context(), reader, Query{Text: "secret", Since: "1h"}, "")
	if err != nil || len(feed.Rows) > 0 || len(feed.Gaps) == 0 {
		t.Errorf("got %+v, %v", feed, err)
	}
}

func TestOpenSearch_Withhold(t *testing.T) {
	w := newIndexedWorld(t, "a", "b")
	w.retirePayroll()
	w.send("prod", "b", strings.Join(quotingLines(), ""))
	w.nodes[1].Connected = false
	w.wantNoSecret(t)
	found := w.find(user(t, withoutAgent2), "mine", 20, "")
	wantNames(t, found, "own plain")
	wantNote(t, found, "may quote agents that you may not read")
}

// FuzzWithhold checks that a reduced alert is valid JSON.
func FuzzWithhold(f *testing.F) {
	for _, line := range quotingLines() {
		f.Add([]byte(line))
	}
	f.Fuzz(func(t *testing.T, line []byte) {
		reduced, _ := clearance(func(agent.ID, agent.NameHash) bool { return false }).reduce(line)
		if _, isAlert := readQuotes(line); isAlert && json.Valid(line) && !json.Valid(reduced) {
			t.Errorf("%s becomes %s", line, reduced)
		}
	})
}
