package alert

import (
	"strings"
	"testing"
	"time"

	"testudo/internal/analysis/event"
)

func TestFileIntegrity(t *testing.T) {
	type fields = map[event.FIMField]string
	tests := []struct {
		name   string
		fields fields
		json   string // the members between "path" and "event"
		audit  string
		text   string // the lines after "Attributes:"
	}{
		{name: "nothing known"},
		{
			name:   "a previous value only if it differs",
			fields: fields{event.FIMSize: "2", event.FIMSizeBefore: "1", event.FIMUID: "0", event.FIMUIDBefore: "0", event.FIMOwner: "root", event.FIMGIDBefore: "7"},
			json:   `"size_before":"1","size_after":"2","uid_after":"0","gid_before":"7","uname_after":"root",`,
			text:   " - Size: 2\n - User: root (0)\n",
		},
		{
			name:   "local time, and all bits of the inode",
			fields: fields{event.FIMModTime: "86400", event.FIMInodeBefore: "0", event.FIMInode: "4294967301"},
			json:   `"mtime_after":"1970-01-02T01:00:00","inode_before":0,"inode_after":4294967301,`,
			text:   " - Date: Fri Jan  2 01:00:00 1970\n - Inode: 4294967301\n",
		},
		{
			name:   "empty values",
			fields: fields{event.FIMMode: "", event.FIMSymbolicPath: "", event.FIMValueName: "", event.FIMSize: "", event.FIMDiff: "", event.FIMTags: "", event.FIMUserID: ""},
			json:   `"mode":"","value_name":"","diff":"",`,
			text:   "\nWhat changed:\n\n",
		},
		{
			name:   "lists",
			fields: fields{event.FIMHardLinks: `["/b"]`, event.FIMWinAttributes: "ARCHIVE, HIDDEN", event.FIMTags: "a,,b", event.FIMChangedFields: "size,md5,"},
			json:   `"hard_links":["/b"],"attrs_after":["ARCHIVE","HIDDEN"],"tags":["a","b"],"changed_attributes":["size","md5"],`,
			text:   " - File attributes: ARCHIVE, HIDDEN\n\nTags:\n - a\n - b\n",
		},
		{
			name:   "Windows permissions",
			fields: fields{event.FIMPermBefore: "A (allowed): DELETE", event.FIMPerm: "A (allowed): a|b, B (denied): , odd, A (denied): c, A (allowed): d"},
			json:   `"perm_before":"A (allowed): DELETE","win_perm_after":[{"name":"A","allowed":["A","B"],"denied":["C"]},{"name":"B","denied":[]}],`,
			text:   " - Permissions: A (allowed): a|b, B (denied): , odd, A (denied): c, A (allowed): d\n",
		},
		{name: "no hash, no group id", fields: fields{event.FIMMD5: "xxx", event.FIMGroup: "g"}, json: `"md5_after":"xxx","gname_after":"g",`},
		{
			name:   "who-data",
			fields: fields{event.FIMProcessName: "/bin/vi", event.FIMParentID: "1", event.FIMLoginName: "bob"},
			audit:  `,"audit":{"process":{"name":"/bin/vi","ppid":"1"},"login_user":{"name":"bob"}}`,
			text:   " - (Audit) Audit name: bob\n - (Audit) Process name: /bin/vi\n - (Audit) Parent process id: 1\n",
		},
	}
	r := New(Options{Zone: time.FixedZone("", 3600)})
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			var f event.FIM
			f.Set(event.FIMFile, "/a")
			f.Set(event.FIMEventType, "modified")
			for field, value := range test.fields {
				f.Set(field, value)
			}
			e := &event.Event{Kind: event.KindFIM, Location: "syscheck", Full: "summary\n", Decoder: &event.Decoder{Name: "d"}}
			f.AddTo(e)
			v := &event.Verdict{Rule: &event.Rule{Level: 7}}

			got, _ := r.AppendJSON(nil, e, v, nil, Alert)
			want := `"full_log":"summary\n","syscheck":{"path":"/a",` + test.json + `"event":"modified"` + test.audit + `},"decoder":{"name":"d"},"location":"syscheck"}`
			if !strings.HasSuffix(string(got), want) {
				t.Errorf("alerts.json\n%s\nwant it to end with\n%s", got, want)
			}
			got, _ = r.AppendText(nil, e, v, nil)
			if want = "summary\n\nAttributes:\n" + test.text + "\n"; !strings.HasSuffix(string(got), want) {
				t.Errorf("alerts.log\n%s\nwant it to end with\n%s", got, want)
			}
		})
	}
}
