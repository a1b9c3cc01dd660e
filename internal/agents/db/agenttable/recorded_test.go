package agenttable

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"testudo/internal/platform/sqlitedb"
	"testudo/internal/testkit/recording"
)

// Each file in testdata is a dialogue on a new database: "> COMMAND", then "< REPLY".
// Other lines are comments. All but differences.txt were recorded from Wazuh.
func TestRun_Dialogues(t *testing.T) {
	paths, err := filepath.Glob("testdata/*.txt")
	if err != nil || len(paths) == 0 {
		t.Fatal("no dialogues", err)
	}
	for _, path := range paths {
		data, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		inTransaction(t, newFile(t), func(db testDB) {
			var command, reply string
			for i, line := range strings.Split(string(data), "\n") {
				if next, ok := strings.CutPrefix(line, "> "); ok {
					command, reply = next, db.run(next)
				} else if want, ok := strings.CutPrefix(line, "< "); ok {
					var got string
					if got, reply = CutMessage(reply); strings.TrimSpace(got) != strings.TrimSpace(want) {
						t.Errorf("%s:%d: %s\n got %s\nwant %s", path, i+1, command, got, want)
					}
				}
			}
		})
	}
}

// recordedEvent holds the database requests that Wazuh's analysis made for one event.
type recordedEvent struct {
	Name     string
	Time     float64     `json:"t"`
	Requests [][2]string `json:"wdb"` // request and reply
}

// omitted holds the commands of events that are missing from the recording, keyed by the
// name of the next recorded event that depends on them. All are for agent 001.
var omitted = map[string][]string{
	"sync-global-fail": {`fim_file save2 {"path":"/b","timestamp":1,"attributes":{"type":"file","checksum":"b"}}`},
	"sync-inv-check":   {`syscollector_packages save2 {"attributes":{"name":"n","item_id":"i1","checksum":"c"}}`},
	"sca-summary-same": {
		`sca insert {"id":61,"policy_id":"p1","check":{"id":7002,"title":"T","result":"passed"}}`,
		`sca insert {"id":61,"policy_id":"p1","check":{"id":7004,"title":"T","result":"failed"}}`,
	},
	"sca-policies-empty": {"sca delete_policy p2"},
}

// oddAttributes lists the file events that have an attribute of an unknown name or type.
// Wazuh refuses to store these files, but we store them.
var oddAttributes = []string{"fim-symlink", "fim-mod-no-changed", "fim-text-numbers", "fim-extra-members"}

func TestRun_RecordedAnalysis(t *testing.T) {
	const (
		restartEvent  = "sync2-state-a" // at this event the recording restarts with empty databases
		recordedReply = 400             // the recording truncates replies to this many bytes
	)
	for _, name := range []string{"live.jsonl", "builtin.jsonl"} {
		t.Run(name, func(t *testing.T) {
			files, compared := map[string]*sqlitedb.DB{}, 0
			for _, event := range recording.Lines[recordedEvent](t, "golden/analysis/"+name) {
				if event.Name == restartEvent {
					clear(files)
				}
				for _, command := range omitted[event.Name] {
					if name == "builtin.jsonl" {
						inTransaction(t, files["001"], func(db testDB) { db.run(command) })
					}
				}
				for _, r := range event.Requests {
					words, want := strings.SplitN(r[0], " ", 3), r[1]
					if words[0] != "agent" || want == "err Agent not found" {
						continue
					}
					if want == fimSaveRefused && slices.Contains(oddAttributes, event.Name) {
						want = "ok"
					}
					id, command := words[1], words[2]
					if files[id] == nil {
						files[id] = newFile(t)
					}
					inTransaction(t, files[id], func(db testDB) {
						got := db.runAt(command, time.Unix(int64(event.Time), 0))
						compared++
						if got[:min(len(got), recordedReply)] != want[:min(len(want), recordedReply)] {
							t.Errorf("%s: %.300s\n got %s\nwant %s", event.Name, command, got, want)
						}
					})
				}
			}
			if compared < 50 {
				t.Errorf("only %d requests were compared", compared)
			}
		})
	}
}
