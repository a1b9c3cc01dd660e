package agentgroups

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"testudo/internal/agents/db/agentdb"
	"testudo/internal/testkit/pairtest"
)

func TestWorker_AssignmentsOvertakeFiles(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		ctx, db := t.Context(), newDatabase(t, 2, false)
		room := &NewWorker(WorkerConfig{}, db).room
		err := errors.Join(
			room.store(ctx, []byte(`[{"id":1,"groups":["new"]},{"id":2,"groups":["new"]},{"id":3,"groups":["web"]},{"id":4,"groups":["web"]}]`)),
			room.store(ctx, []byte(`[{"id":2,"groups":["db"]}]`)),
			db.InsertGroup(ctx, "new"), db.InsertAgent(ctx, agentdb.NewAgent{ID: 3, Name: "late"}),
			room.retry(ctx))
		if got := fmt.Sprint(allOf(t, db, 4)); err != nil || got != "map[001:[new] 002:[db] 003:[web]]" {
			t.Errorf("%s, %v", got, err)
		}
		if room.store(ctx, []byte(`[{"id":1,"groups":["a/b"]}]`)) == nil {
			t.Error("an illegal name is no error")
		}
		room.maxBytes = room.bytes
		if room.store(ctx, []byte(`[{"id":5,"groups":["web"]}]`)) == nil {
			t.Error("a full room takes more")
		}
		time.Sleep(fileDelay + time.Second)
		if err := room.retry(ctx); err != nil || len(room.waiting) > 0 || room.bytes != 0 {
			t.Errorf("%d still wait, %d bytes, %v", len(room.waiting), room.bytes, err)
		}
	})
}

func TestWorker_WarnsOfAnAgentThatNeverComes(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		src := newSource()
		src.set(1, "web")
		m, _ := runMaster(t, src, delayed)
		_, end, _ := pairtest.Connect(t, "w1", false, pairtest.Of(m.Offer), pairtest.Of(NewWorker(WorkerConfig{}, newSink()).Offer))
		pairtest.Quiet(fileDelay)
		if end.Log.Count("level=WARN")+end.Log.Count("level=ERROR") > 0 {
			t.Error(end.Log)
		}
		pairtest.Quiet(2 * time.Minute)
		end.Log.Want(t, `level=WARN msg="Groups of 1 agents differed from the master's: 001 (unknown here`)
	})
}
