package node

import (
	"errors"
	"strings"
	"testing"

	"testudo/internal/platform/status"
	"testudo/internal/testkit/check"
)

// A service that isn't listed in statusOrder or closingOrder still appears in /status and
// is closed, each at a default position. An error from closing it doesn't keep the other
// services from closing.
func TestService_DefaultPlaces(t *testing.T) {
	t.Parallel()
	log := check.NewLog()
	n := &instance{base: &base{log: log.Logger(), metrics: status.NewRegistry("x")}}
	var closed []string
	add := func(key string, stage stage, err error) {
		s := &service{stage: stage}
		s.show(snapshotOf(key, func() int { return 1 }))
		s.onClose(func() error {
			closed = append(closed, key)
			return err
		})
		n.add(s)
	}
	add("conditions", stageFiles, nil)
	add("first", stageOthers, nil)
	add("second", stageOthers, errors.New("stuck"))
	add("listener", stageListener, nil)

	publishStatus(n.metrics, n.services)
	if got, err := n.metrics.MarshalJSON(); err != nil || string(got) != `{"listener":1,"first":1,"second":1,"conditions":1}` {
		t.Errorf("/status is %s, %v", got, err)
	}
	n.Close()
	if got := strings.Join(closed, " "); got != "listener second first conditions" || log.Count("stuck") != 1 {
		t.Errorf("closed %s; the log says %s", got, log)
	}
}
