package fim

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/module"
	"testudo/internal/installation/config"
)

// fakeDatabase records requests and answers them from a table.
type fakeDatabase struct {
	requests []string          // recorded without the prefix "agent 001 syscheck "
	answers  map[string]string // by request; the default is "ok "
	err      error
}

func (db *fakeDatabase) Post(_ context.Context, request string) error {
	db.requests = append(db.requests, strings.TrimPrefix(request, "agent 001 syscheck "))
	return db.err
}

func (db *fakeDatabase) Query(ctx context.Context, request string) (string, error) {
	err := db.Post(ctx, request)
	if answer, ok := db.answers[db.requests[len(db.requests)-1]]; ok {
		return answer, err
	}
	return "ok ", err
}

var (
	now      = time.Unix(1_000_000, 0).UTC()
	defaults = config.Default("").Analysis.FileIntegrity
)

// newEvent returns the event for a message of agent 001.
func newEvent(t testing.TB, text string) *event.Event {
	t.Helper()
	e := new(event.Event)
	if err := e.Parse("8:[001] (web-01) any->syscheck:"+text, now, "vm"); err != nil {
		t.Fatal(err)
	}
	return e
}

// outcome is the result of decoding one message. The zero value means that nothing
// happened.
type outcome struct {
	Decoder  string // "" if the event doesn't reach the rules
	Full     string
	Fields   string // "NAME=VALUE; NAME=VALUE"
	Requests []string
	Err      string
}

func decode(t *testing.T, db *fakeDatabase, settings config.FileIntegrity, text string) (got outcome) {
	t.Helper()
	e := newEvent(t, text)
	toRules, err := New(module.Env{Database: db}, settings).Decode(t.Context(), e)
	got.Requests = db.requests
	if err != nil {
		got.Err = err.Error()
	}
	if toRules {
		fields := make([]string, 0, len(e.Dynamic))
		for _, f := range e.Dynamic {
			fields = append(fields, f.Name+"="+f.Value)
		}
		got.Decoder, got.Full, got.Fields = e.Decoder.Name, e.Full, strings.Join(fields, "; ")
	}
	return got
}

// changeOf returns a change event whose "data" object contains the given JSON members.
func changeOf(members string) string { return `{"type":"event","data":{` + members + `}}` }

func TestDecode_JSON(t *testing.T) {
	const file = `"attributes":{"type":"file"}`
	tests := []struct {
		name, message string
		want          outcome
	}{
		{"scan start", `{"type":"scan_start","data":{"timestamp":17.9}}`, outcome{Requests: []string{"scan_info_update start_scan 17"}}},
		{"scan end", `{"TYPE":"scan_end","data":{"timestamp":18}} and more`, outcome{Requests: []string{"scan_info_update end_scan 18"}}},
		{
			"added file", changeOf(`"path":"/a", "mode":"realtime","type":"added","tags":"x,y","timestamp":5,"attributes":{"type":"file","size":2400.0,"uid":"0"}`),
			outcome{
				Decoder: "syscheck_new_entry", Full: "File '/a' added\nMode: realtime\n",
				Fields:   "file=/a; mode=realtime; size=2400; uid=0; tag=x,y; entry_type=file; event_type=added",
				Requests: []string{`save2 {"path":"/a","timestamp":5,"attributes":{"type":"file","size":2400,"uid":"0"}}`},
			},
		},
		{
			"modified file with who-data",
			changeOf(`"path":"/a","mode":"whodata","type":"modified","hard_links":["/b","/c"],"changed_attributes":["size","md5"],"content_changes":"1c1",` +
				`"old_attributes":{"size":1,"gid":"0","hash_md5":"m"},"attributes":{"type":"file","size":2,"gid":"0","hash_md5":"n"},"audit":{"user_name":"bob","ppid":7}`),
			outcome{
				Decoder: "syscheck_integrity_changed",
				Full: "File '/a' modified\nHard links: /b,/c\nMode: whodata\nChanged attributes: size,md5\n" +
					"Size changed from '1' to '2'\nOld md5sum was: 'm'\nNew md5sum is : 'n'\n",
				Fields: `file=/a; hard_links=["/b","/c"]; mode=whodata; size=2; size_before=1; gid=0; gid_before=0; md5=n; md5_before=m; ` +
					"changed_content=1c1; changed_fields=size,md5; entry_type=file; event_type=modified; user_name=bob; ppid=7",
				Requests: []string{`save2 {"path":"/a","attributes":{"type":"file","size":2,"gid":"0","hash_md5":"n"}}`},
			},
		},
		{
			"Windows permissions",
			changeOf(`"path":"c:\\a","type":"deleted","attributes":{"type":"file","perm":{"S-1":{"name":"Admins","denied":[],"allowed":["delete","write_dac"]},"S-2":{"denied":["execute"]}}}`),
			outcome{
				Decoder: "syscheck_deleted", Full: "File 'c:\\a' deleted\nMode: (null)\n", Requests: []string{`delete c:\a`},
				Fields: `file=c:\a; perm=Admins (allowed): DELETE|WRITE_DAC, Admins (denied): , S-2 (denied): EXECUTE; entry_type=file; event_type=deleted`,
			},
		},
		{
			"registry key", changeOf(`"path":"HKEY\\x","arch":"[x64]","index":"i1","version":3,"mode":"scheduled","type":"deleted","attributes":{"type":"registry_key"}`),
			outcome{
				Decoder: "syscheck_registry_key_deleted", Full: "Registry Key '[x64] HKEY\\x' deleted\nMode: scheduled\n", Requests: []string{"delete i1"},
				Fields: `file=HKEY\x; mode=scheduled; arch=[x64]; hash_full_path=i1; entry_type=registry_key; event_type=deleted`,
			},
		},
		{
			"registry value without an index",
			changeOf(`"path":"HKEY\\x","arch":"[x32]","value_name":"a:b","version":2,"mode":"scheduled","type":"deleted","attributes":{"type":"registry_value","value_type":"REG_SZ"}`),
			outcome{
				Decoder: "syscheck_registry_value_deleted", Full: "Registry Value '[x32] HKEY\\x\\a:b' deleted\nMode: scheduled\n", Requests: []string{`delete [x32] HKEY\\x:a\:b`},
				Fields: `file=HKEY\x; mode=scheduled; arch=[x32]; value_name=a:b; value_type=REG_SZ; entry_type=registry_value; event_type=deleted`,
			},
		},
		{
			"members of the wrong type", changeOf(`"path":"/a","type":"deleted","mode":1,"changed_attributes":[1],"audit":[1],"attributes":{"type":"file","size":"1","uid":0,"inode":1e99}`),
			outcome{
				Decoder: "syscheck_deleted", Full: "File '/a' deleted\nMode: (null)\n", Requests: []string{"delete /a"},
				Fields: "file=/a; inode=-9223372036854775808; entry_type=file; event_type=deleted",
			},
		},
		{
			"a message can't name another agent or command", changeOf(`"agent_id":"002","path":"x\u0000agent 002 remove","type":"deleted",` + file),
			outcome{Decoder: "syscheck_deleted", Full: "File 'x' deleted\nMode: (null)\n", Requests: []string{"delete x"}, Fields: "file=x; entry_type=file; event_type=deleted"},
		},
		{
			"too large to store", changeOf(`"path":"/a","type":"added","x":"` + strings.Repeat("\x01", 20000) + `",` + file),
			outcome{Decoder: "syscheck_new_entry", Full: "File '/a' added\nMode: (null)\n", Fields: "file=/a; entry_type=file; event_type=added", Err: errLongRequest.Error()},
		},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			if diff := cmp.Diff(test.want, decode(t, &fakeDatabase{}, defaults, test.message)); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
}

func TestDecode_Malformed(t *testing.T) {
	tests := []struct{ name, message, want string }{
		{"no JSON", `{x`, "Malformed FIM JSON event"},
		{"nested too deeply", `{"data":` + strings.Repeat("[", 30000) + strings.Repeat("]", 30000) + "}", "Malformed FIM JSON event"},
		{"type is a number", `{"type":5,"data":{}}`, "Invalid FIM event"},
		{"unknown type", `{"type":"sql","data":{}}`, `unknown type "sql"`},
		{"timestamp is text", `{"type":"scan_end","data":{"timestamp":"1 sql"}}`, "isn't a number"},
		{"data is an array", `{"type":"event","data":["a",{}]}`, "Can't generate fim alert"},
		{"unknown change", changeOf(`"path":"/a","type":"moved","attributes":{"type":"file"}`), `unknown type "moved"`},
		{"no attributes", changeOf(`"path":"/a","type":"added"`), `attributes.type ""`},
		{"path is a number", changeOf(`"path":5,"type":"added","attributes":{"type":"file"}`), "path is missing"},
		{"no index", changeOf(`"path":"k","version":3,"type":"added","attributes":{"type":"registry_key"}`), "index is missing"},
		{"no value name, which crashes Wazuh", changeOf(`"path":"k","type":"added","attributes":{"type":"registry_value"}`), "value_name is missing"},
		{"empty", "", "(1277)"},
		{"unknown scan mark", "fim-db-foo", "(1277)"},
		{"space before JSON", ` {"type":"event"}`, "Couldn't decode fim sum"},
		{"short sum", "10:5 /x", "Couldn't decode fim sum '10:5' from file '/x'"},
		{"sum of eight parts", "1:2:3:4:5:6:7:8 /x", "Couldn't decode fim sum"},
		{"short audit", "-1!0:root /x", "Couldn't decode fim sum"},
		{"huge path", "-1 /" + strings.Repeat("x", 70000), "input is too long"},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			got := decode(t, &fakeDatabase{}, defaults, test.message)
			if !strings.Contains(got.Err, test.want) || got.Decoder != "" || got.Requests != nil {
				t.Errorf("got %+v, want only the error %q", got, test.want)
			}
		})
	}
}

func TestDecode_ChangeIsReportedWithoutDatabase(t *testing.T) {
	got := decode(t, &fakeDatabase{err: errors.New("closed")}, defaults, changeOf(`"path":"/a","type":"added","attributes":{"type":"file"}`))
	if got.Decoder != "syscheck_new_entry" || !strings.HasSuffix(got.Err, "closed") {
		t.Errorf("got %+v, want an event and the error", got)
	}
}

func TestDecode_LongTextsAreShortened(t *testing.T) {
	r := strings.Repeat
	long := r("a", 700) + r("b", 100)
	tests := []struct{ name, members, want string }{
		{"file", `"attributes":{"type":"file"},"path":"` + long + `"`, "File '" + long[:719] + " [...] " + r("b", 30) + "' modified\n"},
		{"key", `"attributes":{"type":"registry_key"},"arch":"[x64]","path":"` + long + `"`, "Key '[x64] " + long[:713] + " [...] " + r("b", 24) + "' modified\n"},
		{"value", `"attributes":{"type":"registry_value"},"arch":"[x64]","path":"k","value_name":"` + long + `"`, `Value '[x64]  [...] \` + long[:742] + "' modified\n"},
		{"permissions", `"attributes":{"type":"file","perm":"` + long + `"},"path":"/a"`, "\nPermissions changed.\n"},
		{"other change", `"attributes":{"type":"file","uid":"` + long + `","gid":"0"},"path":"/a"`, "\nOwnership was '', now it is '" + r("a", 227) + "Group ownership"},
	}
	for _, test := range tests {
		if got := decode(t, &fakeDatabase{}, defaults, changeOf(`"type":"modified",`+test.members)); !strings.Contains(got.Full, test.want) {
			t.Errorf("%s: got\n%s\nwant it to contain\n%s", test.name, got.Full, test.want)
		}
	}
}

func TestDecode_InodesKeepTheirDigits(t *testing.T) {
	e := newEvent(t, changeOf(`"path":"/a","type":"modified","changed_attributes":["inode"],`+
		`"attributes":{"type":"file","inode":"18446744073709551615"},"old_attributes":{"inode":9007199254740993}`))
	if _, err := New(module.Env{Database: &fakeDatabase{}}, defaults).Decode(t.Context(), e); err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(e.Full, "Old inode was: '9007199254740993', now it is '18446744073709551615'") {
		t.Errorf("the log is %q", e.Full)
	}
}
