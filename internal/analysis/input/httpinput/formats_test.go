package httpinput

import (
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	logs "go.opentelemetry.io/proto/otlp/logs/v1"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"testudo/internal/analysis/event"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/long"
)

// eventsOf returns the events of a body as the analysis sees them: the text, then "|NAME=VALUE" for
// each field, and "@TIME". The sender's field is "log.text".
func eventsOf(t *testing.T, path, media, body string) (events []string, err error) {
	t.Helper()
	r := &http.Request{URL: &url.URL{Path: path}, Header: http.Header{"Content-Type": {media}}}
	parse, err := batchOf(r, []byte(body))
	if err != nil {
		return nil, err
	}
	sender := Sender{"app", "log.text"}
	if _, err := parse.check(sender); err != nil {
		return nil, err
	}
	err = parse(newWriter(sender, func(message []byte) error {
		var e event.Event
		check.Must(t, e.Parse(string(message), time.Time{}, "node"))
		if !e.IsFromSender() || e.Location != "app" || e.Cut != 0 || len(message) > maxEvent+100 {
			t.Fatalf("%.200q gives %.200v", message, e)
		}
		text := e.Full
		for name, value := range e.TrailerFields() {
			switch field, hasPrefix := strings.CutPrefix(name, event.ShipperPrefix); {
			case hasPrefix:
				text += "|" + field + "=" + value
			case name == event.UnreadableField:
				text += "|unreadable"
			case name == event.TruncatedField:
				text += "|cut"
			default:
				t.Fatalf("%q sets the field %q", message, name)
			}
		}
		if at := e.TrailerTime(); !at.IsZero() {
			text += "@" + at.UTC().Format(time.RFC3339Nano)
		}
		events = append(events, text)
		return nil
	}))
	return events, err
}

// texts has a content type, a body and its events in each row.
var texts = [][]string{
	{"", " a \r\n\n[001] (web) any->x:b\xff", " a ", "[001] (web) any->x:b\xff"},
	{"", "a\rb\r", "a", "b"},
	{"", "\xff\xfea\x00\n\x00b\x00", "a", "b"},
	{"", "[Mon Mar 03] a", "[Mon Mar 03] a"},
	{"text/plain; charset=utf-8", `{"a": `, `{"a": `},
	{"application/x-ndjson", "\ufeff{\"a\": 1.0}\n{\"b\":2}", `{"a": 1.0}`, `{"b":2}`},
	{"", "[{\n\"a\": \"b c\"\n}, \"x\\u0000y\\n\"]", `{"a":"b c"}`, `x\x00y`},
	{"", `{"Records":[{"a":1},{"b":2}]} {"value":["c"],"@odata.nextLink":"x"} {"records":[]}`, `{"a":1}`, `{"b":2}`, "c"},
	{
		"", `{"events":[{"a":1}],"actor":"x"} {"value":[1]} {"kind":"k"}`, `{"events":[{"a":1}],"actor":"x"}`,
		`{"value":[1]}`, `{"kind":"k"}`,
	},
	{
		"", `{"log":{"text":"a\n","n":[1]},"pod\u0000":"p"} {"log.text":"b"} {"log":{"text":1}}`,
		`a|log.n=[1]|pod\x00=p`, "b", `{"log":{"text":1}}`,
	},
	{"", "[]"},
	{"", `{"entries":[{"a":1},{"b":2}],"nextPageToken":"x"}`, `{"a":1}`, `{"b":2}`},
	{"", `{"kind":"EventList","metadata":{},"items":[{"a":1}]} {"kind":"login","data":[]}`, `{"a":1}`, `{"kind":"login","data":[]}`},
	{jsonType, ""},

	// A bad record costs only itself.
	{"", "\x00\x00a\nb\x00c\nd", "a", `b\x00c|unreadable`, "d"},
	{"", "{\"a\":1}\n{\"a\":}\n{\"a\":\n{\"a\":2}\n[Mon] x\n7\n\x00{\"a\":3}", `{"a":1}`, `{"a":}|unreadable`, `{"a":|unreadable`, `{"a":2}`, "[Mon] x|unreadable", "7|unreadable", `{"a":3}`},
	{"", `{"a":1}{"a":"\x"}{"a":2}`, `{"a":1}`, `{"a":"\x"}|unreadable`, `{"a":2}`},
	{"", "{\n \"a\": x\n}\n{\n \"a\": 2\n}", "{\n \"a\": x\n}|unreadable", `{"a":2}`},
	{"", `[{"a":1},{"a":NaN},null,{"a":"b"c"},{"a":2},{"a":`, `{"a":1}`, `{"a":NaN}|unreadable`, "null|unreadable", `{"a":"b"c"},|unreadable`, `{"a":2}`, `{"a":|unreadable`},
	{"", "{\"Records\":[{\"a\":\"\t\"},{\"a\":1}]}", "{\"a\":\"\t\"}|unreadable", `{"a":1}`},
	{"", `{"Records":[{"a":1}`, `{"a":1}`},
	{"", `{"records":[{"a":1},7,{"b":"\"},{"a":2}]}`, `{"a":1}`, "7|unreadable", `{"b":"\"},|unreadable`, `{"a":2}`},
}

func TestText(t *testing.T) {
	for _, row := range texts {
		if got, err := eventsOf(t, EventsPath, row[0], row[1]); err != nil || !slices.Equal(got, row[2:]) {
			t.Errorf("%q: got %q, %v", row[1], got, err)
		}
	}
}

const otlpSample = `{"resourceLogs":[{"scopeLogs":[{"scope":{"name":"s"},"logRecords":[
{"timeUnixNano":"1500000000000000001","severityText":"WARN","flags":1,"body":{"stringValue":" a\nb"},"attributes":[{"key":"n","value":{"intValue":-7}}]},
{"body":{"kvlistValue":{"values":[{"key":"k","value":{"arrayValue":{"values":[
  {"boolValue":false},{"intValue":"9007199254740993"},{"doubleValue":12345678},{"doubleValue":0.5},{"doubleValue":"NaN"},{"bytesValue":"/w=="},{}]}}}]}}},
{"body":{"kvlistValue":{"values":[{"key":"log.text","value":{"stringValue":"c"}},{"key":"unit","value":{"stringValue":"u"}}]}}},
{"eventName":"login","body":null}, {}]}],
"resource":{"attributes":[{"key":"host.name","value":{"stringValue":"h"}}]}},
{"scope_logs":[{"log_records":[{"body":{"bytesValue":"ZP8"}}]}]}]}`

// encoded converts OTLP's JSON with the official types.
func encoded(t testing.TB, text string) string {
	var data logs.LogsData
	check.Must(t, protojson.Unmarshal([]byte(text), &data))
	binary, err := proto.Marshal(&data)
	check.Must(t, err)
	return string(binary)
}

func TestOTLP(t *testing.T) {
	want := []string{
		" a\nb|host.name=h|n=-7|severity_text=WARN@2017-07-14T02:40:00.000000001Z",
		`{"k":[false,9007199254740993,12345678,0.5,"NaN","/w==",null]}|host.name=h`,
		"c|host.name=h|unit=u", `{"event_name":"login"}|host.name=h`, "d\xff",
	}
	for media, body := range map[string]string{jsonType: otlpSample, protobufType: encoded(t, otlpSample)} {
		if got, err := eventsOf(t, OTLPPath, media, body); err != nil || !slices.Equal(got, want) {
			t.Errorf("%s: got %q, %v", media, got, err)
		}
	}
}

func TestOTLP_KeepsTheRecordsOfABadResource(t *testing.T) {
	body := `{"resourceLogs":[{"resource":{"attributes":[{"key":"a","value":{"intValue":"x"}}]},"scopeLogs":[{"logRecords":[{"body":{"stringValue":"a"}}]}]}]}`
	if got, err := eventsOf(t, OTLPPath, jsonType, body); err != nil || !slices.Equal(got, []string{"a|cut"}) {
		t.Errorf("got %q, %v", got, err)
	}
}

// nest wraps content in messages, the innermost first.
func nest(content string, tags ...tag) string {
	for _, t := range tags {
		content = string(protowire.AppendString([]byte{byte(t)}, content))
	}
	return content
}

func TestRefusals(t *testing.T) {
	for _, row := range []struct{ path, media, body, want string }{
		{EventsPath, "", "the first\x00line\nthe second\x00line", "line 1"},
		{EventsPath, "", "\n{\"a\":}", "line 2, column 6"},
		{EventsPath, jsonType, `[1]`, "an object or a string"},
		{EventsPath, "", strings.Repeat(`{"a":`, maxDepth+1) + "1" + strings.Repeat("}", maxDepth+1), "line 1"},
		{EventsPath, "", otlpSample, OTLPPath},
		{EventsPath, "multipart/form-data", "a", "whole body"},
		{OTLPPath, "text/plain", "a", "content type"},
		{OTLPPath, jsonType, `{"message":"a"}`, "isn't OTLP"},
		{OTLPPath, jsonType, `{"resourceLogs":[}`, "line 1, column 18"},
		{OTLPPath, protobufType, encoded(t, otlpSample)[:50], "cut off"},
	} {
		_, err := eventsOf(t, row.path, row.media, row.body)
		if err == nil || !strings.Contains(err.Error(), row.want) {
			t.Errorf("%.60q: got %v, want %q", row.body, err, row.want)
		}
	}
}

func TestBadRecords_SpareTheirNeighbours(t *testing.T) {
	long := strings.Repeat("é", maxEvent)
	inJSON := func(record string) string { return `["before",` + record + `,"after"]` }
	inOTLP := func(record string) string {
		around := func(text string) string { return nest(text, tagString, tagBody, tagLogRecord) }
		return nest(around("before")+nest(record, tagLogRecord)+around("after"), tagScopeLogs, tagResourceLogs)
	}
	inOTLPJSON := func(record string) string {
		return `{"resourceLogs":[{"scopeLogs":[{"logRecords":[{"body":{"stringValue":"before"}},` + record + `,{"body":{"stringValue":"after"}}]}]}]}`
	}
	pair := func(key, value string) string {
		return nest(nest(key, tagKey)+nest(value, tagString, tagValue), tagAttribute)
	}
	deep := nest("", slices.Repeat([]tag{tagElement, tagArray}, maxNesting+1)...)
	for _, row := range []struct{ name, path, media, body, start, end string }{
		{"a line", EventsPath, "", "before\nx" + long + "\nafter", "xé", "é|cut"},
		{"a member", EventsPath, "", inJSON(`{"a":"` + long + `","b":"` + strings.Repeat(`\u00e9`, maxEvent) + `","user":"ann"}`), `{"a":"é`, `\u00e9","user":"ann"}|cut`},
		{"the sender's field", EventsPath, "", inJSON(`{"log":{"text":"` + long + `"},"host":"h"}`), "é", "é|host=h|cut"},
		{"repeated names", EventsPath, "", inJSON(`{"log.text":"x","` + long[:9000] + `":{` + strings.Repeat(`"a":1,`, 40) + `"b":1}}`), "x|é", "=1|cut"},
		{"many members", EventsPath, "", inJSON(`{` + strings.Repeat(`"a":1,`, maxEvent) + `"b":1}`), `{"a":1`, "|cut"},
		{"a body", OTLPPath, protobufType, inOTLP(nest(long, tagString, tagBody) + pair("copy", long) + pair("host", "h")), "é", "|host=h|cut"},
		{"a deep value", OTLPPath, protobufType, inOTLP(nest(deep, tagBody)), "[[", "]]|cut"},
		{"damaged protobuf", OTLPPath, protobufType, inOTLP("\x2a\x7fx"), "A record", "|unreadable"},
		{"an unknown value", OTLPPath, jsonType, inOTLPJSON(`{"body":{"text":"x"}}`), `{"body"`, "|unreadable"},
		{"a wrong type", OTLPPath, jsonType, inOTLPJSON(`{"timeUnixNano":"soon"}`), `{"time`, "|unreadable"},
		{"invalid JSON", OTLPPath, jsonType, inOTLPJSON(`{"body":{"stringValue":"a"b"}}`), `{"body"`, "|unreadable"},
	} {
		got, err := eventsOf(t, row.path, row.media, row.body)
		if err != nil || len(got) != 3 || got[0] != "before" || got[2] != "after" {
			t.Errorf("%s: got %.60q, %v", row.name, got, err)
		} else if !strings.HasPrefix(got[1], row.start) || !strings.HasSuffix(got[1], row.end) {
			t.Errorf("%s: got %.60q ... %q", row.name, got[1], got[1][max(len(got[1])-60, 0):])
		}
	}
}

// A flaw must not cost a scan of all that follows. Such a body would take hours.
func TestBadRecords_TakeLinearTime(t *testing.T) {
	long.SkipUnderRace(t)
	for _, flawed := range []string{"{\"a\":[\n", `{"data":[x`, `{"data":[x],"b":1}`, `[{"a":"`, `{"a":[{"b":1},`, "x\n "} {
		for _, start := range []string{`"ok"`, `["ok",`} {
			r := &http.Request{URL: &url.URL{Path: EventsPath}, Header: http.Header{"Content-Type": {jsonType}}}
			parse, err := batchOf(r, []byte(start+strings.Repeat(flawed, 300_000)))
			check.Must(t, err)
			if s, err := parse.check(Sender{Name: "app"}); err != nil || s.unreadable == 0 {
				t.Errorf("%s%s: got %+v, %v", start, flawed, s, err)
			}
		}
	}
}

func TestAcknowledge_GivesOTLPAPartialSuccess(t *testing.T) {
	s := summary{events: 5, cut: 1, unreadable: 2, cause: "record 3: damaged"}
	const message = "records that can't be read: 2 (record 3: damaged); records that were cut to 256 KiB: 1"
	for media, want := range map[string]string{
		jsonType:     `{"partialSuccess":{"rejectedLogRecords":"2","errorMessage":"` + message + "\"}}\n",
		protobufType: nest("\x08\x02"+nest(message, 2<<3|delimited), 1<<3|delimited),
	} {
		a := acknowledge(&http.Request{URL: &url.URL{Path: OTLPPath}, Header: http.Header{"Content-Type": {media}}}, s)
		if a.Status != http.StatusOK || string(a.Body) != want {
			t.Errorf("%s: got %d %q", media, a.Status, a.Body)
		}
	}
}

func TestOTLP_BoundsRepeatedResources(t *testing.T) {
	resource := nest(strings.Repeat("x", maxEvent/2), tagString, tagValue, tagElement, tagResource)
	records := nest(strings.Repeat(nest("a", tagString, tagBody, tagLogRecord), 100), tagScopeLogs)
	w := newWriter(Sender{Name: "app"}, func([]byte) error { return nil })
	w.bytes = maxStored - 1<<20
	parse := otlpBatch([]byte(nest(resource+records, tagResourceLogs)))
	if err := parse(w); err == nil || !strings.Contains(err.Error(), "record 8: the events need") {
		t.Errorf("got %v", err)
	}
}

// FuzzBatch checks that a body gives only its sender's events, within their limit, and that no parser asks for a retry.
func FuzzBatch(f *testing.F) {
	for _, row := range texts {
		f.Add(row[1])
	}
	f.Add(otlpSample)
	f.Add(encoded(f, otlpSample))
	f.Fuzz(func(t *testing.T, body string) {
		for _, format := range [][2]string{
			{EventsPath, ""}, {EventsPath, jsonType}, {OTLPPath, jsonType}, {OTLPPath, protobufType},
		} {
			_, err := eventsOf(t, format[0], format[1], body)
			if err != nil && refusalOf(err).status == http.StatusServiceUnavailable {
				t.Errorf("%v: %v", format, err)
			}
		}
	})
}
