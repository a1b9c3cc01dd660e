package integration

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"time"
	"uuid"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/notify/forward"
	"testudo/internal/installation/config"
	"testudo/internal/platform/lazyregexp"
	"testudo/internal/platform/retry"
)

// service describes a receiver's protocol (docs/reference/notifications.md#built-in-messages).
// The zero value posts the alert itself.
type service struct {
	body    func(*message) object // <options> adds to the result
	wrap    func(object) object   // puts that object into the request's body
	escape  func(string) string   // keeps a value in a template from being read as markup
	prepare func(*url.URL, http.Header)
	failure *lazyregexp.Regexp                        // matches a reply that reports an error despite a status 2xx
	pause   func(*url.URL, http.Header) time.Duration // nil if Retry-After follows the standard
	mode    forward.Mode

	defaultURL   string
	keyScheme    string // precedes the API key in the header Authorization; "" means Bearer
	hasKeyInBody bool
}

// splunkChannel is shared by all requests, because Splunk limits the number of channels.
var splunkChannel = uuid.NewV4().String()

var services = map[string]service{
	config.TypeSlack: {
		mode:    forward.Folded,
		body:    slackAttachment,
		escape:  slackText,
		failure: lazyregexp.New(`^\{\s*"ok":\s*false`),
		wrap:    func(attachment object) object { return object{"attachments": []object{attachment}} },
	},
	config.TypeTeams: {
		mode:    forward.Folded,
		body:    teamsCard,
		escape:  teamsText,
		failure: lazyregexp.New(`Teams endpoint returned HTTP error`),
		wrap: func(card object) object {
			return object{"type": "message", "attachments": []object{{"contentType": "application/vnd.microsoft.card.adaptive", "contentUrl": nil, "content": card}}}
		},
	},
	config.TypeDiscord: {
		mode:   forward.Folded,
		body:   discordMessage,
		escape: discordText,
		pause:  discordPause,
		prepare: func(u *url.URL, _ http.Header) { // without wait, Discord doesn't report a message that it couldn't save
			if !u.Query().Has("wait") {
				u.RawQuery = strings.TrimPrefix(u.RawQuery+"&wait=true", "&")
			}
		},
	},
	config.TypePagerDuty: {
		mode:         forward.Folded,
		body:         pagerDutyEvent,
		defaultURL:   "https://events.pagerduty.com/v2/enqueue",
		hasKeyInBody: true,
	},
	config.TypeSplunk: {
		mode:      forward.Batched,
		body:      splunkEvent,
		keyScheme: "Splunk",
		failure:   lazyregexp.New(`"code":\s*([1-9]|1\d)\b`), // later codes with 200 only warn of full queues
		prepare: func(u *url.URL, header http.Header) {
			if len(u.Path) <= len("/") {
				u.Path = collectorPath + "/event"
			}
			if header.Get("X-Splunk-Request-Channel") == "" && !u.Query().Has("channel") { // a token with acknowledgements needs one
				header.Set("X-Splunk-Request-Channel", splunkChannel)
			}
		},
	},
	config.TypeShuffle: {body: shuffleMessage, failure: lazyregexp.New(`^\{\s*"success":\s*false`)},
}

// Limits for the texts of chat messages, in UTF-16 units. With them a message stays below
// Discord's 256 for a title and 6,000 in all, and below Teams's 28 KB even if JSON needs six
// bytes for each unit.
const (
	maxTitle = 256
	maxFact  = 256
	maxLog   = 3000

	adviceRoom = maxFact + 32 // for a part of the advice, with its title
)

// heading tells the readers of a chat where a message comes from.
const heading = "Testudo alert"

// slackText escapes Slack's control characters, so that a log's text can't mention users or
// insert disguised links.
var slackText = strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;").Replace

// slackAttachment has the members of Wazuh's Slack integration, because <options> overrides
// them by name.
func slackAttachment(m *message) object {
	facts := append(m.advice(), m.facts()...)
	fields := make([]object, 0, len(facts))
	for _, f := range facts {
		fields = append(fields, object{"title": f.name, "value": fit(f.value, maxFact, slackText)})
	}
	title := fit(m.title(), maxTitle, slackText)
	return object{
		"color": []string{"good", "warning", "danger"}[m.severity()], "pretext": heading, "title": title, "fallback": title,
		"text": fit(m.log(), m.logRoom(), slackText), "fields": fields, "ts": m.root.Get("id").Text(),
		"mrkdwn_in": []string{"pretext"}, // the other members are plain text
	}.with("title_link", m.link)
}

// teamsText breaks links, mentions and date functions with a zero-width space, because the
// Markdown of Adaptive Cards has no escapes.
var teamsText = strings.NewReplacer("]", "]\u200b", "<", "<\u200b", "{", "{\u200b").Replace

// teamsCard uses only text runs, in which Teams reads no Markdown.
func teamsCard(m *message) object {
	run := func(text string, limit int) object { return object{"type": "TextRun", "text": fit(text, limit, nil)} }
	block := func(runs ...object) object { return object{"type": "RichTextBlock", "inlines": runs} }
	colour := []string{"Good", "Warning", "Attention"}[m.severity()]
	body := []object{block(run(m.title(), maxTitle).with("weight", "Bolder").with("size", "Medium").with("color", colour))}
	for _, f := range append(m.advice(), m.facts()...) {
		body = append(body, block(run(f.name+": ", maxFact).with("weight", "Bolder"), run(f.value, maxFact)).with("spacing", "Small"))
	}
	if m.log() != "" {
		body = append(body, block(run(m.log(), m.logRoom()).with("fontType", "Monospace")))
	}
	body = append(body, block(run(heading, maxTitle).with("size", "Small"))) // last, because workflows find the title by its place
	card := object{"type": "AdaptiveCard", "version": "1.2", "body": body, "msteams": object{"width": "Full"}}
	if m.link != "" {
		card["actions"] = []object{{"type": "Action.OpenUrl", "title": m.linkText(), "url": m.link}}
	}
	return card.with("$schema", "http://adaptivecards.io/schemas/adaptive-card.json")
}

// discordText escapes Markdown. A backslash doesn't stop a mention, but a zero-width space does.
var discordText = strings.NewReplacer(`\`, `\\`, "*", `\*`, "_", `\_`, "~", `\~`, "`", "\\`", "|", `\|`, "#", `\#`, "-", `\-`,
	"[", `\[`, "]", `\]`, "<", `\<`, ">", `\>`, ":", `\:`, "@", "@\u200b").Replace

func discordMessage(m *message) object {
	facts := m.facts()
	fields := make([]object, 0, len(facts))
	for _, f := range m.advice() {
		fields = append(fields, object{"name": f.name, "value": fit(f.value, maxFact, discordText)})
	}
	for _, f := range facts {
		fields = append(fields, object{"name": f.name, "value": fit(f.value, maxFact, discordText), "inline": true})
	}
	if m.link != "" { // as text, because Discord refuses the whole message if it dislikes the host in an embed's url
		fields = append(fields, object{"name": "Link", "value": m.link})
	}
	embed := object{
		"title": fit(m.title(), maxTitle, discordText), "fields": fields, "author": object{"name": heading},
		"color": []int{0x2e8b57, 0xe0a000, 0xc03030}[m.severity()], "timestamp": m.Time.Format(time.RFC3339Nano),
	}.with("description", fit(strings.TrimSpace(m.log()), m.logRoom(), discordText))
	return object{"embeds": []object{embed}, "allowed_mentions": object{"parse": []string{}}}
}

// modernDiscord matches the paths of Discord's API from version 8 on.
var modernDiscord = lazyregexp.New(`/api/v([89]|[1-9]\d+)/`)

// discordPause reads Discord's rate limit. Retry-After is in milliseconds before version 8 of the
// API, and a URL without a version gets version 6. X-RateLimit-Reset-After is always in seconds.
func discordPause(u *url.URL, header http.Header) time.Duration {
	unit := time.Millisecond
	if modernDiscord.MatchString(u.Path) {
		unit = time.Second
	}
	pause := retry.AfterIn(header, unit)
	if pause > 0 && header.Get("X-RateLimit-Remaining") == "0" {
		return max(pause, retry.ParsePause(header.Get("X-RateLimit-Reset-After"), time.Second))
	}
	return pause
}

// dedupKey is the same for the alerts of one rule about one machine, on every node, so that they
// join an open incident. One rule covers many problems of the cluster, so each problem has its own
// key, which its end shares. A summary of several agents or rules has its own key too.
func dedupKey(m *message) string {
	if key := m.problem().Key; key != "" {
		return key
	}
	if m.HealthField("state") != "" || m.isMixed() {
		return fmt.Sprintf("%x", sha256.Sum256(m.record))
	}
	agent := m.root.Get("agent").Get("id").Text()
	identity := []string{m.root.Get("cluster").Get("name").Text(), agent, m.host()}
	if agent == event.NodeID { // all syslog devices share this id
		identity = append(identity, m.Location, m.root.Get("predecoder").Get("hostname").Text())
	}
	key := fmt.Appendf(nil, "%d %d %q", m.RuleID, m.Level, identity)
	return fmt.Sprintf("%x", sha256.Sum256(key))
}

// pagerDutyEvent returns an event for the Events API v2.
func pagerDutyEvent(m *message) object {
	if m.problem().HasEnded { // PagerDuty ignores this event if no incident with the key is open
		return object{"routing_key": m.apiKey, "event_action": "resolve", "dedup_key": dedupKey(m)}
	}
	const maxSummary, maxSource, maxDetails = 1024, 255, 500_000 // an event may have 512 KB
	record := m.Advice.AddTo(m.record)
	var details any = json.RawMessage(record)
	if len(record) > maxDetails {
		details = object{"id": m.root.Get("id").Text(), "full_log": fit(m.log(), maxLog, nil), "note": "The whole alert is too large for PagerDuty."}.
			with("rule", fit(m.Credit(), maxLog, nil))
	}
	event := object{
		"routing_key": m.apiKey, "event_action": "trigger", "dedup_key": dedupKey(m), "client": "Testudo",
		"payload": object{
			"summary": fit(m.title(), maxSummary, nil), "source": fit(m.host(), maxSource, nil), "timestamp": m.Time.Format(time.RFC3339Nano),
			"severity": []string{"info", "warning", "error", "critical"}[m.grade(7, 10, 13)], "custom_details": details,
		}.with("group", fit(strings.Join(m.Groups, ", "), maxSource, nil)).with("class", fmt.Sprint("rule ", m.RuleID)),
	}
	if m.link != "" {
		event["client_url"] = m.link
		event["links"] = []object{{"href": m.link, "text": m.linkText()}}
	}
	return event
}

func splunkEvent(m *message) object {
	event := m.record
	if m.link != "" {
		event = fmt.Appendf(nil, `{"link":"%s",%s`, jsonContent(m.link), bytes.TrimSpace(event)[1:])
	}
	return object{
		"time": float64(m.Time.UnixMilli()) / 1000, "host": m.host(), "source": "testudo", "sourcetype": "_json",
		"event": json.RawMessage(event),
	}
}

// shuffleSkips lists the rules that Wazuh's program doesn't pass on. Most are about Docker:
// Shuffle starts containers for its workflows, so each such alert would cause more.
var shuffleSkips = []int{5710, 80710, 86001, 86002, 86003, 87900, 87901, 87902, 87903, 87904, 87924, 87928, 87929, 87932}

// shuffleMessage has the members that workflows for Wazuh read, so it keeps Wazuh's pretext too.
func shuffleMessage(m *message) object {
	var log any
	if m.root.Get("full_log").Exists() {
		log = m.log()
	}
	return object{
		"severity": m.severity() + 1, "pretext": "WAZUH Alert", "title": cmp.Or(m.Description, "N/A"), "text": log,
		"rule_id": m.root.Get("rule").Get("id").Text(), "timestamp": m.Stamp, "id": m.root.Get("id").Text(), "all_fields": json.RawMessage(m.record),
	}.with("link", m.link)
}
