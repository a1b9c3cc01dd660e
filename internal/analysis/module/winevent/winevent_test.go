package winevent

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"testudo/internal/analysis/event"
	"testudo/internal/platform/cjson"
	"testudo/internal/testkit/recording"
)

func decode(t *testing.T, xml string) (*event.Event, error) {
	t.Helper()
	e := &event.Event{Log: `{"Message":"a\tb","Event":"<Event>` + xml + `</Event>"}`}
	toRules, err := New().Decode(t.Context(), e)
	e.BuildText()
	if !toRules {
		t.Fatalf("the event doesn't reach the rules: %v", err)
	}
	return e, err
}

func TestDecode(t *testing.T) {
	const message = `"message":"\"a\tb\""`
	for name, test := range map[string]struct{ xml, want string }{
		"system": {
			`<System><Provider Name='P' Guid='{1}'/><EventID>4625</EventID><Level>0</Level><Keywords>0x8010000000000000</Keywords><Correlation/><Task/></System>`,
			`{"system":{"providerName":"P","providerGuid":"{1}","eventID":"4625","level":"0","keywords":"0x8010000000000000","severityValue":"AUDIT_FAILURE",` + message + `}}`,
		},
		"data": {
			`<EventData><Data>one</Data><Data Name='Image'>C:\\new  </Data><Data Name='Ip'>-</Data><Data>two</Data></EventData>`,
			`{"system":{` + message + `},"eventdata":{"image":"C:\\\\new","data":"one, two"}}`,
		},
		"audit policy": {
			`<System><Level>4</Level><Keywords/></System><EventData><Data Name='CategoryId'>%%8274</Data><Data Name='SubcategoryId'>%%12804</Data>` +
				`<Data Name='AuditPolicyChanges'>%%8448, %%8451</Data></EventData>`,
			`{"system":{"level":"4","keywords":"","severityValue":"INFORMATION",` + message + `},"eventdata":{"categoryId":"%%8274","subcategoryId":"%%12804",` +
				`"auditPolicyChangesId":"%%8448, %%8451","category":"Object Access","subcategory":"Other Object Access Events","auditPolicyChanges":"Success removed, Failure added"}}`,
		},
		"comment, CDATA and double quotes": {
			`<EventData><Data Name=\"A\">o<!-- <b> -->ne</Data><Data Name='B'><![CDATA[<&>]]></Data></EventData>`,
			`{"system":{` + message + `},"eventdata":{"a":"one","b":"&lt;&amp;&gt;"}}`,
		},
		"escapes that agents don't write": {
			`\u003cEventData><Data Name='A'>\u00e9\/\u0001</Data></EventData>`,
			`{"system":{` + message + `},"eventdata":{"a":"é/\\u0001"}}`,
		},
		"user data": {
			`<UserData><LogFileCleared><SubjectUserName>bob</SubjectUserName></LogFileCleared></UserData>`,
			`{"system":{` + message + `},"logFileCleared":{"subjectUserName":"bob"}}`,
		},
	} {
		e, err := decode(t, test.xml)
		if want := `{"win":` + test.want + `}`; e.Full != want || e.Log != want || err != nil {
			t.Errorf("%s:\ngot  %s, %v\nwant %s", name, e.Full, err, want)
		}
	}
}

func TestDecode_UnreadableXML(t *testing.T) {
	for _, xml := range []string{"<System>", "<a b>", "<a b=c/>", "<a b='c/>", "<>", "</Event>", "<!-- a", strings.Repeat("<a>", 5000)} {
		e, err := decode(t, xml)
		if want := []event.DynamicField{{Name: "win.system.message", Value: "\"a\tb\""}}; err == nil || !slices.Equal(e.Dynamic, want) {
			t.Errorf("%.20s: got %q, %v", xml, e.Dynamic, err)
		}
	}
}

func TestDecode_RepeatedTextIsLimited(t *testing.T) {
	var attributes strings.Builder
	for i := range 2000 {
		fmt.Fprintf(&attributes, " a%d='n'", i)
	}
	e, err := decode(t, "<EventData><Data"+attributes.String()+">"+strings.Repeat("x", 20000)+"</Data></EventData>")
	if len(e.Full) > 2*event.MaxFieldBytes || e.Cut != event.CutFields || err != nil {
		t.Errorf("got %d bytes, %v", len(e.Full), err)
	}
}

func TestDecode_KeepsLongAndManyValues(t *testing.T) {
	var data strings.Builder
	for i := range 1000 {
		fmt.Fprintf(&data, "<Data Name='P%d'>v</Data>", i)
	}
	script := strings.Repeat(`Get-Item C:\\tmp; `, 2000) + "end"
	e, err := decode(t, "<EventData>"+data.String()+"<Data Name='ScriptBlockText'>"+script+"</Data></EventData>")
	want := event.DynamicField{Name: "win.eventdata.scriptBlockText", Value: script}
	if len(e.Dynamic) != 1002 || e.Dynamic[1001] != want || e.Cut != 0 || err != nil {
		t.Errorf("got %d fields, cut %b, %v", len(e.Dynamic), e.Cut, err)
	}
}

func TestDecode_RepeatedPrefixIsLimited(t *testing.T) {
	d, name := New(), strings.Repeat("n", 10000)
	e := &event.Event{Log: `{"Event":"<Event><System><` + name + strings.Repeat(" a=''", 2000) + `/></System>` +
		`<UserData><` + name + `>` + strings.Repeat("<a>1</a>", 2000) + `</` + name + `></UserData></Event>"}`}
	_, err := d.Decode(t.Context(), e)
	e.Windows.Values(nil)
	if len(d.win.names)+len(d.values.buffer) > 2*event.MaxFieldBytes || e.Cut != event.CutFields || err != nil {
		t.Errorf("got %d and %d bytes, cut %b, %v", len(d.win.names), len(d.values.buffer), e.Cut, err)
	}
}

// A blank after the brace takes a message off the fast path.
func TestDecode_BothPathsAgree(t *testing.T) {
	for _, c := range recording.Lines[sigmaCase](t, "data/sigma/cases.jsonl") {
		usual, other := &event.Event{Log: c.Event}, &event.Event{Log: "{ " + c.Event[1:]}
		for _, e := range []*event.Event{usual, other} {
			if _, err := New().Decode(t.Context(), e); err != nil {
				t.Fatal(err)
			}
			e.BuildText()
		}
		if usual.Full != other.Full || !slices.Equal(usual.Windows.Values(nil), other.Windows.Values(nil)) {
			t.Errorf("got  %s\nand  %s", usual.Full, other.Full)
		}
	}
}

func TestMessageField(t *testing.T) {
	for message, want := range map[string]string{
		`"C:\\new \"x\"\r\n\t\b\f"`: "\"C:\\new \"x\"\r\n\t\b\f\"",
		`"a\u000bb\n"`:              "\"a\\u000bb\n\"",
		`["a\n"]`:                   "[\"a\n\"]",
	} {
		var doc cjson.Document
		if value, _ := doc.Parse(message); messageField(value) != want {
			t.Errorf("%s: got %q, want %q", message, messageField(value), want)
		}
	}
}
