package cluster

import (
	"strings"
	"testing"
	"time"
)

// The image has no shell, no other program and no $HOME, and the demo is its process 1.
func TestImage_RunsTheDemo(t *testing.T) {
	e := newEngine(t, "172.29.152.1")
	if e == nil {
		return
	}
	c := e.start(&container{
		name:   "demo",
		args:   []string{"testudo", "demo", "--once"},
		uid:    10001,
		gid:    10001,
		memory: 1 << 30,
		mounts: []mount{{target: "/tmp"}},
	})
	e.await(c, 5*time.Minute)
	if !strings.Contains(c.logs(), `"converged":true`) {
		t.Error("the demo hasn't reported success")
	}
}
