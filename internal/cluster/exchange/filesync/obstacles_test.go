package filesync

import (
	"errors"
	"syscall"
	"testing"

	"testudo/internal/files/bundle"
	"testudo/internal/platform/status"
)

func TestObstacles(t *testing.T) {
	w1, w2 := new(masterSession), new(masterSession)
	full, denied := uploadObstacle(syscall.ENOSPC), uploadObstacle(syscall.EACCES)
	spool := packageObstacle(&outgoing{leftOut: map[string]string{"f": reasonOf(&bundle.SpoolError{Err: syscall.EDQUOT})}}, nil)
	refused := packageObstacle(&outgoing{leftOut: map[string]string{"f": reasonChanged}}, errors.New("the worker's disk is full"))
	o := obstacles{health: status.NewBoard(), byWork: map[*masterSession]obstacle{}}
	for i, step := range []struct {
		c       *masterSession
		outcome obstacle
		raised  bool
	}{
		{w1, refused, false},
		{w1, refused, false},
		{w1, full, false},
		{w1, full, false}, // one worker may be to blame
		{w2, full, false},
		{w2, full, true},
		{w2, obstacle{}, false},
		{w1, denied, true},
		{w1, obstacle{}, false},
		{w2, spool, false},
		{w2, spool, true},
		{nil, obstacle{}, true},
		{w2, obstacle{}, false},
	} {
		o.note(step.c, step.outcome)
		if raised := len(o.health.All()) > 0; raised != step.raised {
			t.Fatalf("step %d: raised is %v", i, raised)
		}
	}
}
