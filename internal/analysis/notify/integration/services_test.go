package integration

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"
	"unicode/utf16"

	"github.com/google/go-cmp/cmp"

	"testudo/internal/analysis/event"
	"testudo/internal/installation/config"
	"testudo/internal/testkit/check"
)

const (
	place = "https://page/page/alerts/n%201/20261218-0-77"
	link  = place + "-c8b8b08"
)

func decode(t *testing.T, text string) (value any) {
	t.Helper()
	if err := json.Unmarshal([]byte(text), &value); err != nil {
		t.Errorf("%v: %s", err, text)
	}
	return value
}

// recordWith returns an alert that has text in all places that an agent can fill.
func recordWith(text string) string {
	return fmt.Sprintf(`{"timestamp":"2026-12-18T21:38:02.882+0000","rule":{"level":13,"description":"%[1]s","id":"1","groups":["a","b"]},`+
		`"agent":{"id":"001","name":"%[1]s"},"agentless":{"host":"%[1]s"},"full_log":"%[1]s","location":"%[1]s"}`, jsonContent(text))
}

func TestServices_Bodies(t *testing.T) {
	const line = `{"type":"RichTextBlock","spacing":"Small","inlines":[{"type":"TextRun","text":"%s: ","weight":"Bolder"},{"type":"TextRun","text":"%s"}]},`
	for _, test := range []struct {
		integration  config.Integration
		target, body string
	}{
		{config.Integration{Name: "custom-hook", Options: `{"site": "hq"}`}, "/ ", `{"site":"hq",` + record[1:]},
		{config.Integration{Name: "slack", Type: "webhook"}, "/ ", record},
		{config.Integration{Name: "slack", Options: `{"pretext": "Look"}`}, "/ ", `{"attachments":[{"color":"danger","pretext":"Look","mrkdwn_in":["pretext"],
			"title":"It's &lt;bad&gt;","fallback":"It's &lt;bad&gt;","title_link":"` + link + `","text":"a'b;c\\d $(e) &lt;!here&gt;","ts":"1797629882.0","fields":[
			{"title":"Agent","value":"(001) - web-01"},{"title":"Location","value":"auth.log"},{"title":"Rule ID","value":"5712 (Level 10)"}]}]}`},
		{config.Integration{Name: "chat", Type: "teams"}, "/ ", `{"type":"message","attachments":[{"contentType":"application/vnd.microsoft.card.adaptive","contentUrl":null,"content":{
			"$schema":"http://adaptivecards.io/schemas/adaptive-card.json","type":"AdaptiveCard","version":"1.2","msteams":{"width":"Full"},"body":[
			{"type":"RichTextBlock","inlines":[{"type":"TextRun","text":"It's <bad>","weight":"Bolder","size":"Medium","color":"Attention"}]},` +
			fmt.Sprintf(line+line+line, "Agent", "(001) - web-01", "Location", "auth.log", "Rule ID", "5712 (Level 10)") +
			`{"type":"RichTextBlock","inlines":[{"type":"TextRun","text":"a'b;c\\d $(e) <!here>","fontType":"Monospace"}]},
			{"type":"RichTextBlock","inlines":[{"type":"TextRun","text":"Testudo alert","size":"Small"}]}],
			"actions":[{"type":"Action.OpenUrl","title":"Open the alert","url":"` + link + `"}]}}]}`},
		{config.Integration{Name: "discord", HookURL: "/x?thread_id=1"}, "/x?thread_id=1&wait=true ", `{"allowed_mentions":{"parse":[]},"embeds":[{"author":{"name":"Testudo alert"},
			"title":"It's \\<bad\\>","description":"a'b;c\\\\d $(e) \\<!here\\>","color":12595248,"timestamp":"2026-12-18T21:38:02.882Z","fields":[
			{"name":"Agent","value":"(001) \\- web\\-01","inline":true},{"name":"Location","value":"auth.log","inline":true},
			{"name":"Rule ID","value":"5712 (Level 10)","inline":true},{"name":"Link","value":"` + link + `"}]}]}`},
		{config.Integration{Name: "pagerduty", APIKey: "k"}, "/ ", `{"routing_key":"k","event_action":"trigger","client":"Testudo","client_url":"` + link + `",
			"dedup_key":"` + keyOf(record) + `","links":[{"href":"` + link + `","text":"Open the alert"}],
			"payload":{"summary":"It's <bad>","source":"web-01","severity":"error","timestamp":"2026-12-18T21:38:02.882Z",
			"group":"syslog, sshd","class":"rule 5712","custom_details":` + record + `}}`},
		{config.Integration{Name: "splunk", APIKey: "k", Options: `{"index":"i"}`}, "/services/collector/event Splunk k",
			`{"time":1797629882.882,"host":"web-01","source":"testudo","sourcetype":"_json","index":"i","event":{"link":"` + link + `",` + record[1:] + `}`},
		{config.Integration{Name: "shuffle"}, "/ ", `{"severity":3,"pretext":"WAZUH Alert","title":"It's <bad>","text":"a'b;c\\d $(e) <!here>",
			"rule_id":"5712","timestamp":"2026-12-18T21:38:02.882+0000","id":"1797629882.0","link":"` + link + `","all_fields":` + record + `}`},
	} {
		got := posted(t, test.integration, record)
		target := got.RequestURI + " " + got.Header.Get("Authorization")
		if diff := cmp.Diff(decode(t, test.body), decode(t, got.body)); diff != "" || target != test.target {
			t.Errorf("%s: %s (-want +got):\n%s", test.integration.Name, target, diff)
		}
	}
}

func TestServices_EndOfAProblemIsGreen(t *testing.T) {
	for state, colour := range map[string]string{"began": "danger", "ended": "good"} {
		alert := `{"timestamp":"2026-12-18T21:38:02.882+0000","rule":{"level":12,"description":"d","id":"182"},"agent":{"id":"000"},` +
			`"data":{"cluster_health":{"state":"` + state + `"}},"location":"testudo-health"}`
		if body := posted(t, config.Integration{Name: "slack"}, alert).body; !strings.Contains(body, `"color":"`+colour) {
			t.Errorf("%s: %s", state, body)
		}
	}
}

func TestServices_Limits(t *testing.T) {
	units := func(text string) int { return len(utf16.Encode([]rune(text))) }
	for _, filler := range []string{"\x01", "😀", "*"} {
		huge := recordWith(strings.Repeat(filler, 110_000/len(jsonContent(filler))))
		if body := posted(t, config.Integration{Name: "teams"}, huge).body; len(body) > 28_000 || !strings.Contains(body, "…") {
			t.Errorf("%q: Teams gets %d bytes", filler, len(body))
		}

		var event struct{ Payload struct{ Summary string } }
		body := posted(t, config.Integration{Name: "pagerduty", APIKey: "k"}, huge).body
		if json.Unmarshal([]byte(body), &event) != nil || len(body) > 512_000 || units(event.Payload.Summary) > 1024 || !strings.Contains(body, "too large") {
			t.Errorf("%q: PagerDuty gets %d bytes", filler, len(body))
		}

		var message struct {
			Embeds [1]struct {
				Title, Description string
				Fields             []struct{ Name, Value string }
			}
		}
		err := json.Unmarshal([]byte(posted(t, config.Integration{Name: "discord"}, huge).body), &message)
		if e := message.Embeds[0]; err != nil || units(e.Title) > 256 || units(e.Description) > 4096 || units(fmt.Sprint(e)) > 6000 {
			t.Errorf("%q: Discord gets %d characters: %v", filler, units(fmt.Sprint(e)), err)
		}
	}
}

func TestFit(t *testing.T) {
	for text, want := range map[string]string{"": "", "abcdef": "abcdef", "abcdefg": "abcde…", "ab<": "ab&lt;", "ab<c": "ab…", "😀😀😀": "😀😀😀", "😀😀😀a": "😀😀…"} {
		if got := fit(text, 6, slackText); got != want {
			t.Errorf("%q becomes %q, want %q", text, got, want)
		}
	}
}

func TestServices_TextStaysText(t *testing.T) {
	alert := recordWith("<!channel> <@U1> @everyone [bank](https://example.com)")
	template := &config.Webhook{Body: `{"a": "{{full_log}}", "b": {{location}}}`, BodyLine: 1}
	for _, test := range []struct {
		integration config.Integration
		markup      string
	}{
		{config.Integration{Name: "slack"}, "<"},
		{config.Integration{Name: "slack", Webhook: template}, "<"},
		{config.Integration{Name: "discord"}, "@everyone [bank] https://example"},
		{config.Integration{Name: "discord", Webhook: template}, "@everyone [bank]"},
		{config.Integration{Name: "teams", Webhook: template}, "]("},
	} {
		body := fmt.Sprint(decode(t, posted(t, test.integration, alert).body))
		for markup := range strings.FieldsSeq(test.markup) {
			if strings.Contains(body, markup) || !strings.Contains(body, "everyone") {
				t.Errorf("%s gets %s in %s", test.integration.Name, markup, body)
			}
		}
	}
}

func TestShuffle_SkipsItsOwnContainers(t *testing.T) {
	for name, test := range map[string]struct {
		integration config.Integration
		programs    map[string]string
		isWanted    bool
	}{
		"built in":        {config.Integration{Name: "shuffle"}, nil, false},
		"a named rule":    {config.Integration{Name: "shuffle", RuleIDs: []int{87903, 5712}}, nil, true},
		"a program":       {config.Integration{Name: "shuffle"}, map[string]string{"shuffle": "#!/bin/sh\n"}, true},
		"another service": {config.Integration{Name: "slack"}, nil, true},
	} {
		test.integration.HookURL = hook
		d := newDestination(t, test.integration, newHome(t, test.programs))
		if d.WantsRule(87903, 3, false) != test.isWanted || !d.WantsRule(5712, 3, false) {
			t.Errorf("%s: the wrong rules pass", name)
		}
	}
}

func TestServices_NameTheAuthorOfASigmaRule(t *testing.T) {
	credited := strings.Replace(record, `"rule":{`, `"rule":{"sigma":{"id":"4711abc","author":"The maintainers"},`, 1)
	for _, name := range []string{"slack", "teams", "discord", "pagerduty", "splunk", "shuffle", "webhook"} {
		if got := posted(t, config.Integration{Name: "n", Type: name, APIKey: "k"}, credited).body; !strings.Contains(got, "4711abc") || !strings.Contains(got, "The maintainers") {
			t.Errorf("%s: %s", name, got)
		}
	}
}

// postedWithAdvice is like posted, for a rule whose three sentences are text.
func postedWithAdvice(t *testing.T, c config.Integration, record, text string) string {
	t.Helper()
	s := newServer(t, nil)
	c.HookURL, c.Timeout = config.Secret(s.URL), time.Minute
	advise := func(event.Citation) (event.Advice, string) {
		return event.Advice{Means: text, Check: text, Do: text}, ""
	}
	d, err := Destination(&c, Options{Home: newHome(t, nil), Debug: func() bool { return false }, Advise: advise})
	check.Must(t, err)
	defer d.Close()
	check.Must(t, deliver(t, d, record))
	return (<-s.requests).body
}

func TestServices_Advice(t *testing.T) {
	template := &config.Webhook{Body: `{"a": "{{advice.do}}", "b": {{advice.means}}}`, BodyLine: 1}
	for _, test := range []struct {
		integration config.Integration
		text        string
		count       int
	}{
		{config.Integration{Name: "slack"}, "Ring &lt;@U1&gt;", 3},
		{config.Integration{Name: "slack", Webhook: template}, "Ring &lt;@U1&gt;", 2},
		{config.Integration{Name: "teams"}, "Ring <@U1>", 3},
		{config.Integration{Name: "discord"}, "Ring \\<@\u200bU1\\>", 3},
		{config.Integration{Name: "pagerduty", APIKey: "k"}, "Ring <@U1>", 3},
		{config.Integration{Name: "splunk", APIKey: "k"}, "Ring", 0},
	} {
		body := fmt.Sprint(decode(t, postedWithAdvice(t, test.integration, record, "Ring <@U1>")))
		if strings.Count(body, test.text) != test.count {
			t.Errorf("%s gets %s, want %d times %s", test.integration.Name, body, test.count, test.text)
		}
	}
}

func TestServices_AdviceTakesItsRoomFromTheLog(t *testing.T) {
	long := strings.Repeat("\x01", 2*maxLog)
	teams := config.Integration{Name: "teams"}
	with := postedWithAdvice(t, teams, recordWith(long), long)
	without := postedWithAdvice(t, teams, recordWith(long), "")
	if len(with) > len(without) || !strings.Contains(with, "What to do") {
		t.Errorf("the message has %d bytes with advice, and %d without", len(with), len(without))
	}
}

func TestPagerDuty_ResolvesAProblemWithItsFirstKey(t *testing.T) {
	const began = `{"timestamp":"2026-12-18T21:38:02.882+0000","rule":{"level":12,"description":"Down","id":"181"},"agent":{"id":"000","name":"a"},` +
		`"cluster":{"name":"c","node":"a"},"decoder":{"name":"testudo-health"},"location":"testudo-health",` +
		`"data":{"cluster_health":{"state":"began","condition":"node-down","node":"w","since":"2026-12-18T21:38:00Z"}}}`
	send := func(changes ...string) map[string]any {
		record := strings.NewReplacer(changes...).Replace(began)
		return decode(t, posted(t, config.Integration{Name: "pagerduty", APIKey: "k"}, record).body).(map[string]any)
	}
	key := send()["dedup_key"]
	want := map[string]any{"routing_key": "k", "event_action": "resolve", "dedup_key": key}
	for name, changes := range map[string][]string{
		"from another node":    {`"a"`, `"b"`, "181", "182", `"level":12`, `"level":3`},
		"of an agent's source": {`"000"`, `"007"`},
	} {
		if diff := cmp.Diff(want, send(append(changes, "began", "ended")...)); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
	for name, changes := range map[string][]string{
		"another node's problem": {`"w"`, `"x"`},
		"a later occurrence":     {"21:38:00Z", "22:00:00Z"},
		"an agent's imitation":   {`"000"`, `"007"`, `{"name":"testudo-health"}`, `{"name":"json"}`, "began", "ended"},
	} {
		if got := send(changes...); got["dedup_key"] == key || got["event_action"] != "trigger" {
			t.Errorf("%s: %v", name, got)
		}
	}
}
