package winevent

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"testudo/internal/analysis/event"
	"testudo/internal/platform/cjson"
)

func decode(t *testing.T, xml string) (*event.Event, error) {
	t.Helper()
	e := &event.Event{Log: `{"Message":"a\tb","Event":"<Event>` + xml + `</Event>"}`}
	toRules, err := New(256).Decode(t.Context(), e)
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
	for _, xml := range []string{"<System>", strings.Repeat("<a>", 5000)} {
		e, err := decode(t, xml)
		if want := []event.DynamicField{{Name: "win.system.message", Value: "\"a\tb\""}}; err == nil || !slices.Equal(e.Dynamic, want) {
			t.Errorf("%.20s: got %q, %v", xml, e.Dynamic, err)
		}
	}
}

func TestDecode_RepeatedTextIsLimited(t *testing.T) {
	var attributes strings.Builder
	for i := range 256 { // the maximum number of attributes per element
		fmt.Fprintf(&attributes, " a%d='n'", i)
	}
	e, err := decode(t, "<EventData><Data"+attributes.String()+">"+strings.Repeat("x", 20000)+"</Data></EventData>")
	if len(e.Full) > 2*maxEventData || err != nil {
		t.Errorf("got %d bytes, %v", len(e.Full), err)
	}
}

func TestMessageText(t *testing.T) {
	for message, want := range map[string]string{
		`"C:\\new \"x\"\r\n\t\b\f"`: "\"C:\\new \"x\"\r\n\t\b\f\"",
		`"a\u000bb\n"`:              "\"a\\u000bb\n\"",
		`["a\n"]`:                   "[\"a\n\"]",
	} {
		var doc cjson.Document
		if value, _ := doc.Parse(message); messageText(value) != want {
			t.Errorf("%s: got %q, want %q", message, messageText(value), want)
		}
	}
}
