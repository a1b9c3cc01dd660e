package alertapi

import (
	"strings"
	"testing"
	"time"

	"testudo/internal/installation/agent"
)

const onlyAgent1 = `{"rbac_mode":"white","agent:read":{"agent:id:001":"allow"}}`

// passOnID returns an alert of a former holder of the id 001, and one of its present holder.
func passOnID(w *world) string {
	w.nodes[0].cfg.IsFormer = func(_ agent.ID, name string) bool { return name == "payroll" }
	former := testAlert{name: "former", agent: 1, age: 2 * time.Minute}.line()
	return strings.Replace(former, "Web-001", "payroll", 1) + testAlert{name: "present", agent: 1, age: time.Minute}.line()
}

func wantFormerHidden(t *testing.T, w *world) {
	wantNames(t, w.find(user(t, onlyAgent1), "", 10, ""), "present")
	wantNames(t, w.find(admin, "group:odd", 10, ""), "present")
	wantNames(t, w.find(admin, "agent.id:00*", 10, ""), "present former")
}

func TestFormerHolder(t *testing.T) {
	w := newWorld(t, "master")
	w.nodes[0].write(daysAgo(0), passOnID(w))
	wantFormerHidden(t, w)
	if a, err := w.nodes[0].alert(t.Context(), user(t, onlyAgent1).Permissions, at(daysAgo(0), 0)); a != nil || err != nil {
		t.Errorf("got %+v, %v", a, err)
	}
}

func TestOpenSearch_FormerHolder(t *testing.T) {
	w := newIndexedWorld(t, "master", "dead")
	w.send("prod", "dead", passOnID(w.world))
	w.nodes[1].Connected = false
	wantFormerHidden(t, w.world)
}
