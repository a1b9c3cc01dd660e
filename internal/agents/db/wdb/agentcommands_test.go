package wdb

import (
	"log/slog"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"testudo/internal/agents/db/agenttable"
	"testudo/internal/agents/db/inventory"
)

func addHotfix(id, name string) string {
	return "agent " + id + ` dbsync hotfixes INSERTED {"checksum":"c","hotfix":"` + name + `"}`
}

func (w *world) post(request string) {
	w.t.Helper()
	if err := w.server.Post(w.t.Context(), request); err != nil {
		w.t.Fatal(err)
	}
}

// committedHotfixes reads the manager's hotfixes directly from the database file, so it
// sees only committed rows.
func (w *world) committedHotfixes() string {
	w.t.Helper()
	rows, err := inventory.Lookup(w.t.Context(), filepath.Join(w.home, "queue/db/000.db"), "select group_concat(hotfix) h from sys_hotfixes")
	if err != nil {
		w.t.Fatal(err)
	}
	return string(rows)
}

func TestServer_SocketCommitsEarlierPosts(t *testing.T) {
	for request, form := range map[string]string{
		"agent 000 begin":             `^ok$`,
		"agent 000 commit":            `^ok$`,
		"agent 000 close":             `^ok$`,
		"agent 000 vacuum":            `^ok {"fragmentation_after_vacuum":\d+}$`,
		"agent 000 get_fragmentation": `^ok {"fragmentation":\d+,"free_pages_percentage":0}$`,
		"agent 000 sca query 1":       `^ok not found$`,
		"agent 000 sql select count(*) n from sys_hotfixes": `^ok \[{"n":2}\]$`,
	} {
		w := newWorld(t, Options{})
		w.post(addHotfix("000", "KB1"))
		if answer, err := w.server.Query(t.Context(), addHotfix("000", "KB2")); answer != "ok " || err != nil {
			t.Fatalf("%q, %v", answer, err)
		}
		if got := w.ask(request); !regexp.MustCompile(form).MatchString(got) {
			t.Errorf("%s: %q", request, got)
		}
		if got := w.committedHotfixes(); got != `[{"h":"KB1,KB2"}]` {
			t.Errorf("after %s, the file has %s", request, got)
		}
	}
}

func TestServer_IgnoresPostsOfUnknownAgents(t *testing.T) {
	w := newWorld(t, Options{})
	w.post(addHotfix("008", "KB1"))
	if answer, err := w.server.Query(t.Context(), "agent 008 sca query 1"); answer != agentNotFound || err != nil {
		t.Errorf("%q, %v", answer, err)
	}
	w.want(`global insert-agent {"id":8,"name":"x","date_add":1}`, "ok")
	w.want("agent 008 commit", "ok")
	if _, err := os.Stat(filepath.Join(w.home, "queue/db/008.db")); !os.IsNotExist(err) {
		t.Errorf("the agent has a file: %v", err)
	}
}

func TestServer_SendsListsRowByRow(t *testing.T) {
	w := newWorld(t, Options{})
	w.post(addHotfix("000", "KB1"))
	w.post(addHotfix("000", "KB2"))
	w.post("agent 000 hotfix del 0") // ends the scan; "hotfix get" lists rows only after that
	client := newRawClient(t, w.socket)
	got := []string{client.ask("agent 000 hotfix get")}
	for strings.HasPrefix(got[len(got)-1], "due ") {
		message, err := receive(client.conn)
		if err != nil {
			t.Fatal(err)
		}
		got = append(got, message)
	}
	if want := `due {"hotfix":"KB1"}|due {"hotfix":"KB2"}|ok {"status":"SUCCESS"}`; strings.Join(got, "|") != want {
		t.Errorf("got %q", got)
	}
}

func TestServer_EveryAgentVerbHasAHandler(t *testing.T) {
	for _, v := range new(Server).agentVerbs() {
		if own := v.do != nil || v.doAgent != nil; own == agenttable.HasVerb(v.name) {
			t.Errorf("%s needs exactly one handler", v.name)
		}
	}
}

func TestRemote_ReturnsRefusalsAsReplies(t *testing.T) {
	w := newWorld(t, Options{})
	var log strings.Builder
	remote := NewRemote(w.client, slog.New(slog.NewTextHandler(&log, nil)), nil)
	if answer, err := remote.Query(t.Context(), "agent 008 sca query 1"); answer != agentNotFound || err != nil {
		t.Errorf("%q, %v", answer, err)
	}
	for _, request := range []string{addHotfix("008", "KB1"), addHotfix("000", "KB2"), "agent 000 dbsync a b c", "agent 000 dbsync d e f"} {
		if err := remote.Post(t.Context(), request); err != nil {
			t.Error(err)
		}
	}
	if got := log.String(); strings.Count(got, "level=WARN") != 1 || !strings.Contains(got, `sender="agent 008" reason="data of unknown agent"`) ||
		!strings.Contains(got, "dbsync a b c") {
		t.Errorf("log: %q", got)
	}
	if got := w.committedHotfixes(); got != `[{"h":"KB2"}]` {
		t.Error(got)
	}
}
