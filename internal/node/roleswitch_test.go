package node

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/installation/config"
	"testudo/internal/installation/errcode"
)

func emptyRole(name config.Role) *role {
	r := &role{name: name}
	r.life, r.end = context.WithCancel(context.Background())
	return r
}

func TestRoleSwitch_CallBetweenRoles(t *testing.T) {
	for _, tc := range []struct {
		name string
		gap  time.Duration // time until the next role is published
		want config.Role   // the role that answers; "" for error 3092
	}{
		{"the next role answers", roleWait - time.Millisecond, config.Worker},
		{"no role comes in time", roleWait + time.Millisecond, ""},
	} {
		t.Run(tc.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var s roleSwitch
				first := emptyRole(config.Master)
				s.publish(first)
				s.withdraw(first)
				defer time.AfterFunc(tc.gap, func() { s.publish(emptyRole(config.Worker)) }).Stop()
				got, err := withRole(t.Context(), &s, func(_ context.Context, r *role) (config.Role, error) { return r.name, nil })
				if got != tc.want || errcode.Has(err, errcode.MasterChanged) != (tc.want == "") {
					t.Errorf("got %q, %v", got, err)
				}
				if _, call := s.reenter(t.Context(), first); call != nil {
					t.Error("entered the role that has ended")
				}
			})
		})
	}
}

// A client that doesn't read its answer doesn't keep the role from closing.
func TestRoleSwitch_SlowClient(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var s roleSwitch
		r := emptyRole(config.Master)
		r.commands.DAPI = func(_ context.Context, _ string, _ []byte, send sendAnswer) error { return send() }
		s.publish(r)
		err := s.handle(t.Context(), "client", nil, func(...[]byte) error {
			s.withdraw(r)
			r.awaitCalls() // must return; if it blocks, the test fails with a deadlock
			return nil
		})
		if err != nil {
			t.Error(err)
		}
	})
}
