package wdb

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"testudo/internal/installation/errcode"
)

// The server answers the requests that Wazuh's task manager sends while it upgrades agents.
func TestServer_Tasks(t *testing.T) {
	w, begun := newWorld(t, Options{}), time.Now()
	const done, refused, missing = `ok {"error":0}`, `ok {"error":-1}`, `ok {"error":-2}`
	for _, step := range [][2]string{
		{`upgrade_result {"agent":7}`, missing},
		{`upgrade_get_status {"agent":7,"node":"a"}`, done},
		{`upgrade {"agent":7,"node":"a","module":"api"}`, `ok {"error":0,"task_id":1}`},
		{`upgrade_get_status {"agent":7,"node":"a"}`, `ok {"error":0,"status":"Pending"}`},
		{`upgrade_update_status {"agent":7,"node":"a","status":"Done"}`, missing},
		{`upgrade_update_status {"agent":7,"node":"b","status":"In progress"}`, missing},
		{`upgrade_update_status {"agent":7,"node":"a","status":"Timeout"}`, refused},
		{`upgrade_update_status {"agent":7,"node":"a","status":"In progress"}`, done},
		{`upgrade_update_status {"agent":7,"node":"b","status":"Failed","error_msg":"no <space>"}`, done},
		{`upgrade_result {"agent":7}`, `ok {"error":0,"task_id":1,"node":"a","module":"api","command":"upgrade",` +
			`"status":"Failed","error_msg":"no <space>","create_time":NOW,"update_time":NOW}`},

		// A second task counts as the newest even if it was created in the same second.
		// Start it and let it time out.
		{`upgrade_custom {"agent":7,"node":"a","module":"api"}`, `ok {"error":0,"task_id":2}`},
		{`upgrade_update_status {"agent":7,"node":"a","status":"In progress"}`, done},
		{`set_timeout {"now":1000,"interval":900}`, `ok {"error":0,"timestamp":1900}`},
		{`set_timeout {"now":2147483647,"interval":0}`, `ok {"error":0,"timestamp":2147483647}`},

		// Node a cancels its own pending task. Its status request for agent 9 deletes the
		// task that is pending on node b.
		{`upgrade {"agent":8,"node":"a","module":"api"}`, `ok {"error":0,"task_id":3}`},
		{`upgrade {"agent":9,"node":"b","module":"api"}`, `ok {"error":0,"task_id":4}`},
		{`upgrade_cancel_tasks {"node":"a"}`, done},
		{`upgrade_get_status {"agent":9,"node":"a"}`, done},
		{`sql select status from tasks order by task_id`, `ok [{"STATUS":"Failed"},{"STATUS":"Timeout"},{"STATUS":"Cancelled"}]`},

		{`sql delete from tasks`, "err Cannot execute Tasks database query; statements that write are refused here (setting agentdb.sql_writes)"},
		{`sql select x from tasks`, "err Cannot execute Tasks database query; no such column: x"},
		{`upgrade {"agent":"7"}`, "err Error insert task: 'parsing agent error'"},
		{`upgrade {`, "err Invalid command parameters, near '{'"},
		{`delete_old {"timestamp":2147483647}`, done},
		{`sql select count(*) n from tasks`, `ok [{"n":0}]`},
	} {
		if got := withoutNow(w.ask("task "+step[0]), begun); got != step[1] {
			t.Errorf("%s\n got %s\nwant %s", step[0], got, step[1])
		}
	}
}

func TestServer_TasksInDamagedFile(t *testing.T) {
	w := newWorld(t, Options{})
	w.want("task sql select 1", `ok [{"1":1}]`)
	if err := os.WriteFile(filepath.Join(w.home, "queue/tasks/tasks.db"), []byte(strings.Repeat("junk", 500)), 0o640); err != nil {
		t.Fatal(err)
	}
	w.want(`task upgrade {"agent":7,"node":"a","module":"api"}`, "err Couldn't open DB task")
	w.want("task sql select 1", "err Couldn't open DB task")
}

func TestEmbeddedTasks_SQL(t *testing.T) {
	w := newWorld(t, Options{})
	w.want(`task upgrade {"agent":7,"node":"a","module":"api"}`, `ok {"error":0,"task_id":1}`)
	rows, err := w.server.Tasks().SQL(t.Context(), "SELECT AGENT_ID FROM TASKS")
	if string(rows) != `[{"AGENT_ID":7}]` || err != nil {
		t.Errorf("got %s, %v", rows, err)
	}
	_, err = w.server.Tasks().SQL(t.Context(), "SELECT hex(zeroblob(40000))")
	if !errors.Is(err, errcode.New(errcode.DatabaseTooLarge, nil)) {
		t.Errorf("a large result: got %v", err)
	}
}
