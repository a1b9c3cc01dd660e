package managerapi

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"testudo/internal/installation/errcode"
)

// If the process dies while wazuh-execd validates a new configuration, the next start
// restores the previous one.
func TestUpdateConf_CrashDuringValidation(t *testing.T) {
	h, later := newFixture(t), newFixture(t)
	h.serve(comSocket, func(string) string {
		for _, name := range []string{"etc/ossec.conf", trialFile} { // copy the state that a crash would leave
			later.write(name, h.read(name))
		}
		return `{"error": 0}`
	})
	wanted := conf("w3") + "<!-- new -->"
	if got := h.items(h.update(wanted)); got != `["w3"]` || h.read("etc/ossec.conf") != wanted || HasTrial(h.dir) {
		t.Errorf("items %s, configuration %q, on trial %t", got, h.read("etc/ossec.conf"), HasTrial(h.dir))
	}
	if !HasTrial(later.dir) || later.read("etc/ossec.conf") != wanted {
		t.Fatalf("after the crash: on trial %t, configuration %q", HasTrial(later.dir), later.read("etc/ossec.conf"))
	}
	if undone, err := EndTrial(later.dir); !undone || err != nil {
		t.Errorf("undone %t, %v", undone, err)
	}
	if got := later.read("etc/ossec.conf"); got != conf("w3") || HasTrial(later.dir) {
		t.Errorf("after the start: on trial %t, configuration %q", HasTrial(later.dir), got)
	}
}

// If the rollback fails, the backup is kept and EndTrial restores it later.
func TestUpdateConf_RollbackFails(t *testing.T) {
	h := newFixture(t)
	path := filepath.Join(h.dir, "etc/ossec.conf")
	h.serve(comSocket, func(string) string {
		if err := errors.Join(os.Rename(path, path+".tried"), os.MkdirAll(filepath.Join(path, "in the way"), 0o700)); err != nil {
			t.Error(err)
		}
		return `{"error": 1, "message": "ERROR: (1226): Error reading XML file"}`
	})
	h.failure(h.update(conf("w3") + "<!-- new -->"))
	if err := errors.Join(os.RemoveAll(path), os.Rename(path+".tried", path)); err != nil {
		t.Fatal(err)
	}
	if undone, err := EndTrial(h.dir); !undone || err != nil {
		t.Errorf("undone %t, %v", undone, err)
	}
	if got := h.read("etc/ossec.conf"); got != conf("w3") {
		t.Errorf("configuration %q", got)
	}
}

func TestEndTrial(t *testing.T) {
	const before, tried = "<a/>\n", "<b/>"
	tests := []struct {
		name, now, trial, want string
		undone, fails          bool
	}{
		{"interrupted", tried, string(encodeTrial([]byte(tried), []byte(before))), before, true, false},
		{"changed since", "<c/>", string(encodeTrial([]byte(tried), []byte(before))), "<c/>", false, false},
		{"already restored", before, string(encodeTrial([]byte(tried), []byte(before))), before, false, false},
		{"no trial", tried, "", tried, false, false},
		{"no digest", tried, "<ossec_config>\n</ossec_config>\n", tried, false, true},
		{"one line", tried, strings.Repeat("a", 64), tried, false, true},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			h := newFixture(t)
			h.write("etc/ossec.conf", test.now)
			if test.trial != "" {
				h.write(trialFile, test.trial)
			}
			undone, err := EndTrial(h.dir)
			if undone != test.undone || (err != nil) != test.fails {
				t.Errorf("undone %t, %v", undone, err)
			}
			if got := h.read("etc/ossec.conf"); got != test.want {
				t.Errorf("configuration %q, want %q", got, test.want)
			}
			if HasTrial(h.dir) != test.fails {
				t.Errorf("still on trial: %t", HasTrial(h.dir))
			}
		})
	}
}

// If the backup cannot be written, ossec.conf is left untouched.
func TestUpdateConf_BackupFails(t *testing.T) {
	h := newFixture(t)
	h.serve(comSocket, always(`{"error": 0}`))
	if err := os.Mkdir(filepath.Join(h.dir, trialFile), 0o700); err != nil {
		t.Fatal(err)
	}
	if got := h.failure(h.update(conf("w3") + "<!-- new -->")); got.Code != errcode.BackupFailed {
		t.Errorf("error %v, want %d", got, errcode.BackupFailed)
	}
	if h.read("etc/ossec.conf") != conf("w3") || len(h.requests(comSocket)) > 0 {
		t.Errorf("configuration %q, asked %q", h.read("etc/ossec.conf"), h.requests(comSocket))
	}
}
