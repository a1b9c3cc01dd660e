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
	err = parse(newWriter(Sender{"app", "log.text"}, func(message []byte) error {
		var e event.Event
		check.Must(t, e.Parse(string(message), time.Time{}, "node"))
		if !e.IsFromSender() || e.Location != "app" || e.Cut != 0 {
			t.Fatalf("%q gives %+v", message, e)
		}
		e.AddTrailer()
		text := e.Full
		for _, f := range e.Dynamic {
			name, hasPrefix := strings.CutPrefix(f.Name, event.ShipperPrefix)
			if !hasPrefix {
				t.Fatalf("%q sets the field %q", message, name)
			}
			text += "|" + name + "=" + f.Value
		}
		if !e.Written.IsZero() {
			text += "@" + e.Written.UTC().Format(time.RFC3339Nano)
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

// nest wraps content in messages, the innermost first.
func nest(content string, tags ...tag) string {
	for _, t := range tags {
		content = string(protowire.AppendString([]byte{byte(t)}, content))
	}
	return content
}

func TestRefusals(t *testing.T) {
	deep := nest("", slices.Repeat([]tag{tagElement, tagArray}, maxNesting+1)...)
	for _, row := range []struct{ path, media, body, want string }{
		{EventsPath, "", "the first line\nthe second\x00line", "line 2"},
		{EventsPath, "", "{\"a\":1}\n{\"a\":}", "line 2, column 6"},
		{EventsPath, "", `{"Records":[{"a":1}`, "line 1, column 20"},
		{EventsPath, jsonType, `["a",1]`, "an object or a string"},
		{EventsPath, "", strings.Repeat(`{"a":`, maxDepth+1) + "1" + strings.Repeat("}", maxDepth+1), "line 1"},
		{
			EventsPath, "",
			`["a",{"` + strings.Repeat("k", 9000) + `":{` + strings.Repeat(`"a":1,`, 40) + `"b":1}}]`,
			"record 2: the event has more",
		},
		{EventsPath, "", otlpSample, OTLPPath},
		{EventsPath, "multipart/form-data", "a", "whole body"},
		{OTLPPath, "text/plain", "a", "content type"},
		{OTLPPath, jsonType, `{"message":"a"}`, "isn't OTLP"},
		{OTLPPath, jsonType, strings.Replace(otlpSample, "stringValue", "text", 1), "such as stringValue"},
		{OTLPPath, jsonType, strings.Replace(otlpSample, "-7", `"x"`, 1), "a valid intValue"},
		{OTLPPath, protobufType, encoded(t, otlpSample)[:50], "cut off"},
		{OTLPPath, protobufType, nest(deep, tagBody, tagLogRecord, tagScopeLogs, tagResourceLogs), "record 1: a value has more"},
	} {
		_, err := eventsOf(t, row.path, row.media, row.body)
		if err == nil || !strings.Contains(err.Error(), row.want) {
			t.Errorf("%.60q: got %v, want %q", row.body, err, row.want)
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

// FuzzBatch checks that a body gives only its sender's events, uncut, and that no parser asks for a retry.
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
