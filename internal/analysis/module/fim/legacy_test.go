package fim

import (
	"strconv"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"testudo/internal/analysis/module"
	"testudo/internal/installation/config"
)

const (
	oldSum    = "10:33188:0:0:m:s:root:root:500:5:h"
	oldFields = "file=/a; size=10; perm=100644; uid=0; gid=0; md5=m; sha1=s; sha256=h; uname=root; gname=root; mtime=500; inode=5"
	storedSum = oldSum + ":!1:999000"
)

func TestDecode_Legacy(t *testing.T) {
	const load, endScan = "load /a", "scan_info_get end_scan"
	tests := []struct {
		name, stored, message string
		want                  outcome
	}{
		{"added", "", oldSum + " /a", outcome{
			Decoder: "syscheck_new_entry", Full: "File '/a' was added.\n", Fields: oldFields + "; event_type=added",
			Requests: []string{load, "save file " + oldSum + "!0:1000000: /a", endScan},
		}},
		{"same sum", storedSum, oldSum + ": /a", outcome{Requests: []string{load, "updatedate /a"}}},
		{"same attributes in a shorter sum", storedSum, "10:33188:0:0:m:s /a", outcome{Requests: []string{load, "save file 10:33188:0:0:m:s!1:1000000: /a"}}},
		{"all changed", storedSum, "11:35309:7:8:n:t:bob:staff:86400:6:i /a\n1c1", outcome{
			Decoder: "syscheck_integrity_changed",
			Full: "File '/a' checksum changed.\nSize changed from '10' to '11'\nPermissions changed from 'rw-r--r--' to 'rwsr-xr-x'\n" +
				"Ownership was 'root (0)', now it is 'bob (7)'\nGroup ownership was 'root (0)', now it is 'staff (8)'\n" +
				"Old md5sum was: 'm'\nNew md5sum is : 'n'\nOld sha1sum was: 's'\nNew sha1sum is : 't'\nOld sha256sum was: 'h'\nNew sha256sum is : 'i'\n" +
				"Old modification time was: 'Thu Jan  1 00:08:20 1970', now it is 'Fri Jan  2 00:00:00 1970'\nOld inode was: '5', now it is '6'\n",
			Fields: "file=/a; size=11; size_before=10; perm=104755; perm_before=rw-r--r--; uid=7; uid_before=0; gid=8; gid_before=0; md5=n; md5_before=m; " +
				"sha1=t; sha1_before=s; sha256=i; sha256_before=h; uname=bob; uname_before=root; gname=staff; gname_before=root; mtime=86400; mtime_before=500; " +
				"inode=6; inode_before=5; changed_content=1c1; changed_fields=size,perm,uid,gid,md5,sha1,sha256,mtime,inode,; event_type=modified",
			Requests: []string{load, "save file 11:35309:7:8:n:t:bob:staff:86400:6:i!1:1000000: /a"},
		}},
		{"deleted, with who-data", storedSum, `-1!0:ro\ ot:1:g:/bin/r\:m:2:l:3:e:-:6:tag:/sym /a`, outcome{
			Decoder: "syscheck_deleted", Full: "File '/a' was deleted.\nSymbolic path: '/sym'.\n", Requests: []string{load, "delete /a"},
			Fields: "file=/a; tag=tag; symbolic_path=/sym; event_type=deleted; user_id=0; user_name=ro ot; group_id=1; group_name=g; " +
				"audit_uid=2; audit_name=l; effective_uid=3; effective_name=e; process_id=6; process_name=/bin/r:m",
		}},
		{"deleted twice", "", "-1 /a", outcome{Requests: []string{load}}},
		{"silent", storedSum, `11:33188:0:0:m:s!::::::::::::/a\ b:+ /a`, outcome{Requests: []string{load, `save file 11:33188:0:0:m:s!1:1000000:/a\ b /a`}}},
		{"Windows", `1:S-1 (allowed)\: delete:::m:s:Jo Doe:::::ARCHIVE!1:1`, `1:|S-1,0,3|S-2,1,65536:::m:s:Jo\ Doe::0:0::34 c:/a`, outcome{
			Decoder: "syscheck_integrity_changed",
			Full:    "File 'c:\\a' checksum changed.\nPermissions changed.\nOld attributes were: 'ARCHIVE'\nNow they are 'ARCHIVE, HIDDEN'\n",
			Fields: `file=c:\a; size=1; perm=S-1 (allowed): read_data|write_data, S-2 (denied): delete; perm_before=S-1 (allowed): delete; uid=; gid=; md5=m; sha1=s; ` +
				"sha256=; uname=Jo Doe; gname=; win_attributes=ARCHIVE, HIDDEN; win_attributes_before=ARCHIVE; changed_fields=perm,attributes,; event_type=modified",
			Requests: []string{`load c:\a`, `save file 1:S-1\ (allowed)\:\ read_data|write_data,\ S-2\ (denied)\:\ delete:::m:s:Jo\ Doe::0:0::ARCHIVE,\ HIDDEN!1:1000000: c:\a`},
		}},
		{"start of the first scan", "", "fim-db-start-first-scan", outcome{Requests: []string{"scan_info_update first_start 1000000", "control 1000000"}}},
		{"end of the first scan", "", "fim-db-end-first-scan", outcome{Requests: []string{"scan_info_get start_scan", "scan_info_update first_end 1000000", "cleandb "}}},
		{"start of a scan", "", "fim-db-start-scan", outcome{Requests: []string{"scan_info_update start_scan 1000000"}}},
		{"end of a scan", "", "fim-db-end-scan", outcome{Requests: []string{"scan_info_get start_scan", "scan_info_update end_scan 1000000"}}},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			db := &fakeDatabase{answers: map[string]string{
				load: "ok " + test.stored, `load c:\a`: "ok " + test.stored, endScan: "ok 900", "scan_info_get start_scan": "ok 800",
			}}
			if diff := cmp.Diff(test.want, decode(t, db, defaults, test.message)); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
}

func TestDecode_LegacyStopsEarly(t *testing.T) {
	tests := []struct {
		name, message, request, answer string
		err                            string
	}{
		{"unknown agent", oldSum + " /a", "load /a", "err Agent not found", "FIM decoder: Bad response from database: Agent not found"},
		{"end of a scan that never started", "fim-db-end-first-scan", "scan_info_get start_scan", "ok 0", ""},
	}
	for _, test := range tests {
		got := decode(t, &fakeDatabase{answers: map[string]string{test.request: test.answer}}, defaults, test.message)
		if diff := cmp.Diff(outcome{Requests: []string{test.request}, Err: test.err}, got); diff != "" {
			t.Errorf("%s (-want +got):\n%s", test.name, diff)
		}
	}
}

func TestDecode_AutoIgnore(t *testing.T) {
	tests := []struct {
		name       string
		isOn       bool
		extra      string // the stored row's change count and date
		wantChange string // "" if the change is ignored
	}{
		{"off", false, "3:999999", "1"},
		{"below the frequency", true, "2:999999", "3"},
		{"at the frequency", true, "3:999941", ""},
		{"after the timeframe", true, "3:999940", "1"},
	}
	for _, test := range tests {
		db := &fakeDatabase{answers: map[string]string{"load /a": "ok " + oldSum + ":!" + test.extra}}
		got := decode(t, db, config.FileIntegrity{AutoIgnore: test.isOn, IgnoreFrequency: 3, IgnoreTimeframe: 60}, "11:0:0:0:m:s /a")
		want := []string{"load /a"}
		if test.wantChange != "" {
			want = append(want, "save file 11:0:0:0:m:s!"+test.wantChange+":1000000: /a")
		}
		if !cmp.Equal(got.Requests, want) || (got.Decoder == "") != (test.wantChange == "") {
			t.Errorf("%s: got %+v, want the requests %q", test.name, got, want)
		}
	}
}

func TestDecode_NewFilesAfterFirstScan(t *testing.T) {
	for _, alertNewFiles := range []bool{true, false} {
		d := New(module.Env{Database: &fakeDatabase{}}, config.FileIntegrity{AlertNewFiles: alertNewFiles})
		for _, step := range []struct {
			second  time.Duration
			message string
			isNews  bool
		}{
			{0, oldSum + " /during", false},
			{5, "syscheck-db-completed", false},
			{4, oldSum + " /late", false},
			{5, oldSum + " /after", true},
		} {
			e := newEvent(t, step.message)
			e.Received = now.Add(step.second * time.Second)
			if got, err := d.Decode(t.Context(), e); got != (step.isNews && alertNewFiles) || err != nil {
				t.Errorf("alert_new_files %v, %s: toRules %v, error %v", alertNewFiles, step.message, got, err)
			}
		}
	}
}

func TestDecode_StateIsBounded(t *testing.T) {
	d, e := New(module.Env{Database: &fakeDatabase{}}, defaults), newEvent(t, "syscheck-db-completed")
	for id := range maxScanEnds + 1 {
		e.AgentID = strconv.Itoa(id)
		if _, err := d.Decode(t.Context(), e); err != nil || len(d.scanEnds) > maxScanEnds {
			t.Fatalf("%d agents are cached, error %v", len(d.scanEnds), err)
		}
	}
}
