package settings

import (
	"os"
	"strings"
	"testing"
	"testing/synctest"

	"testudo/internal/installation/config"
	"testudo/internal/installation/lastgood"
	"testudo/internal/installation/layout"
	"testudo/internal/testkit/check"
)

func (n *testNode) files() lastgood.Files { return lastgood.Read(config.Default(n.dir)) }

// remember saves the last good settings, as a node does after a reload.
func (n *testNode) remember() {
	check.Must(n.t, lastgood.Update(n.dir, func(s *lastgood.Saved) { s.Accepted = n.files() }))
}

func (n *testNode) acceptEmptied() {
	_, err := n.files().AcceptEmptied(n.dir)
	check.Must(n.t, err)
	aWhile()
}

func TestEmptiedFile_OnTheMaster(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, b := pair(t)
		a.write(layout.LocalInternalOptions, "wazuh_clusterd.debug=1\n")
		aSecond()
		a.remember()
		b.remember()
		check.Must(t, os.Truncate(a.path(layout.LocalInternalOptions), 0))
		aWhile()
		a.wantCondition(condHeld.Name, layout.LocalInternalOptions+" was emptied")
		b.wantFile(layout.LocalInternalOptions, "debug=1")
		a.acceptEmptied()
		a.wantCondition(condHeld.Name, "")
		if text, _ := os.ReadFile(b.path(layout.LocalInternalOptions)); len(text) > 0 {
			t.Errorf("the follower still has %q", text)
		}
		b.wantCondition(condUnusable.Name, "")
	})
}

func TestEmptiedFile_OnAFollower(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, b := pair(t)
		b.write(layout.Overrides, "alerts.log_alert_level: 5\n")
		aWhile()
		b.remember()
		b.write(layout.Settings, "\n")
		b.write(config.ConfPath, "")
		aWhile()
		b.wantFile(layout.Settings, "follow: true")
		b.wantFile(config.ConfPath, "<node_name>b<")

		b.write(layout.Overrides, "")
		aWhile()
		b.wantCondition(condUnusable.Name, layout.Overrides+" was emptied")
		b.wantLevel(5)
		b.acceptEmptied()
		b.wantLevel(3)
	})
}

func TestRollback_MayDeleteAFile(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, _ := pair(t)
		a.write(layout.LocalInternalOptions, "wazuh_clusterd.debug=1\n")
		aSecond()
		a.remember()
		check.Must(t, a.master.Restore(t.Context(), Set{layout.LocalInternalOptions: nil}, false))
		aWhile()
		a.wantCondition(condHeld.Name, "")
	})
}

func TestRotatedKey_ReachesTheLastGoodSettings(t *testing.T) {
	a := newNode(t, "a", "auto")
	a.remember()
	key := strings.Repeat("n", 32)
	lock := a.keeper.Locker()
	lock.Lock()
	a.edit(strings.Repeat("a", 32), key)
	lock.Unlock()
	if saved, err := lastgood.Load(a.dir); !strings.Contains(string(saved.Accepted[config.ConfPath]), key) {
		t.Errorf("the old key is saved; %v", err)
	}
}
