package winevent

import (
	"slices"
	"strings"
	"testing"

	"testudo/internal/analysis/event"
	"testudo/internal/testkit/recording"
)

// sigmaCase is a recorded event with its real values.
type sigmaCase struct {
	Event  string
	Fields map[string]string
}

func TestValues(t *testing.T) {
	e, err := decode(t, `<System><Provider Name='P' Guid='{1}'/><EventID Qualifiers='2'>7</EventID><Level>4</Level><Correlation/>`+
		`<Channel>C</Channel><Computer>pc</Computer><Security UserID='S-1'/></System>`+
		`<EventData><Data Name='Threat Name'> C:\\a \"b\" </Data><Data Name='Ip'>-</Data><Data Name='None'/><Data>(NULL)</Data>`+
		`<Data>2&gt;&amp;1 &amp;lt; &quot;&apos;&#233;&#x1F422; &x; &#xD800; & \u0001</Data><Binary>00</Binary></EventData>`+
		`<UserData><Cleared xmlns='n'><User>bob</User><List><Item>1</Item></List></Cleared></UserData>`+
		`<RenderingInfo><Level>Information</Level></RenderingInfo>`)
	want := []string{
		"EventID=7", "Channel=C", "Computer=pc", "Provider_Name=P", "Provider_Guid={1}", "EventID_Qualifiers=2", "Level=4", "Correlation=",
		"Security_UserID=S-1", `Threat Name= C:\a "b" `, "Ip=-", "None=", "Data=(NULL)", "Data=2>&1 &lt; \"'é🐢 &x; &#xD800; & \x01",
		"Binary=00", "User=bob", "Item=1", "Message=a\tb",
	}
	for range 2 {
		var got []string
		for _, f := range e.Windows.Values(nil) {
			got = append(got, f.Name+"="+f.Value)
		}
		if !slices.Equal(got, want) || err != nil {
			t.Errorf("got  %q, %v\nwant %q", got, err, want)
		}
	}
}

func TestValues_OnlyTheWantedOnes(t *testing.T) {
	e, err := decode(t, `<System><EventID>7</EventID><Level>4</Level></System><EventData><Data Name='A'>1</Data><Data Name='B'>2</Data></EventData>`)
	got := e.Windows.Values(func(name string) bool { return name == "EventID" || name == "B" })
	if want := []event.DynamicField{{Name: "EventID", Value: "7"}, {Name: "B", Value: "2"}}; !slices.Equal(got, want) || err != nil {
		t.Errorf("got %q, %v", got, err)
	}
}

func TestValues_RecordedEvents(t *testing.T) {
	d, asSent := New(), strings.NewReplacer("\r", " ", "\n", " ", "\t", " ") // the agent turns line breaks into blanks
	for _, c := range recording.Lines[sigmaCase](t, "data/sigma/cases.jsonl") {
		e := &event.Event{Log: c.Event}
		if _, err := d.Decode(t.Context(), e); err != nil {
			t.Fatal(err)
		}
		got := map[string]string{}
		for _, f := range e.Windows.Values(nil) {
			got[strings.ReplaceAll(f.Name, " ", "")] = f.Value
		}
		for name, want := range c.Fields {
			if value, ok := got[name]; !ok || value != want && value != asSent.Replace(want) {
				t.Errorf("%s: got %q, %v, want %q", name, value, ok, want)
			}
		}
	}
}

// processCreation is a shortened Sysmon event.
const processCreation = `{"Message":"Process Create:\r\nImage: C:\\Windows\\cmd.exe","Event":"<Event xmlns='n'><System><Provider Name='Sysmon'/>` +
	`<EventID>1</EventID><Level>4</Level><Keywords>0x8000000000000000</Keywords></System><EventData><Data>x</Data>` +
	`<Data Name='CommandLine'>C:\\Windows\\cmd.exe /c \"whoami\" 2&gt;&amp;1&#33;</Data></EventData><UserData><A><B>c</B></A></UserData></Event>"}`

func TestDecode_AllocatesNothing(t *testing.T) {
	d, e := New(), new(event.Event)
	if n := testing.AllocsPerRun(10, func() {
		e.Reset()
		e.Log = processCreation
		d.Decode(t.Context(), e)
		e.Windows.Values(nil)
		e.BuildText()
	}); n != 0 {
		t.Errorf("got %v allocations", n)
	}
}

// BenchmarkDecode decodes recorded events, mostly Sysmon's process creations.
func BenchmarkDecode(b *testing.B) {
	cases := recording.Lines[sigmaCase](b, "data/sigma/cases.jsonl")
	run := func(name string, then func(*event.Event)) {
		b.Run(name, func(b *testing.B) {
			b.ReportAllocs()
			d, e := New(), new(event.Event)
			for i := 0; b.Loop(); i++ {
				e.Reset()
				e.Log = cases[i%len(cases)].Event
				d.Decode(b.Context(), e)
				then(e)
			}
		})
	}
	run("fields", func(*event.Event) {})
	run("and values", func(e *event.Event) { e.Windows.Values(nil) })
	run("and text", (*event.Event).BuildText)
}
