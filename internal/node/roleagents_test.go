package node

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/agents/enrol/enrolment"
	"testudo/internal/agents/enrol/registrar"
	"testudo/internal/installation/config"
	"testudo/internal/installation/errcode"
	"testudo/internal/platform/lifecycle"
)

// willingRegistrar accepts every agent.
type willingRegistrar struct{ keyRegistrar }

func (willingRegistrar) Register(context.Context, enrolment.Request, string) (*registrar.Registration, error) {
	return &registrar.Registration{}, nil
}

func TestRoleSwitch_EnrolmentWaitsForTheNodesOwnTakeover(t *testing.T) {
	for takeover, succeeds := range map[time.Duration]bool{2 * roleWait: true, 2 * enrolWait: false} {
		synctest.Test(t, func(t *testing.T) {
			var s roleSwitch
			standby, master := emptyRole(config.Worker), emptyRole(config.Master)
			standby.registrar = registrar.NewWorker(registrar.WorkerConfig{
				Ask: func(context.Context, string, []byte) ([]byte, error) {
					return nil, errcode.New(errcode.NotConnected, nil)
				},
			})
			master.registrar = willingRegistrar{}
			s.publish(standby)
			time.AfterFunc(time.Second/2, func() { s.withdraw(standby) })
			defer time.AfterFunc(takeover, func() { s.publish(master) }).Stop()
			if _, err := s.Register(t.Context(), enrolment.Request{Name: "web"}, "192.0.2.7"); (err == nil) != succeeds {
				t.Errorf("a takeover of %v: error %v", takeover, err)
			}
		})
	}
}

func TestRoleSwitch_EnrolmentEndsAlthoughRolesKeepChanging(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var s roleSwitch
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		go func() {
			for ctx.Err() == nil {
				r := emptyRole(config.Worker)
				r.registrar = registrar.NewWorker(registrar.WorkerConfig{
					Ask: func(context.Context, string, []byte) ([]byte, error) {
						return nil, errcode.New(errcode.NotConnected, nil)
					},
				})
				s.publish(r)
				lifecycle.Sleep(ctx, time.Second/2)
				s.withdraw(r)
			}
		}()
		origin := enrolment.NewOrigin(time.Now(), nil)
		_, err := s.Register(ctx, enrolment.Request{Name: "web", Origin: origin}, "192.0.2.7")
		if took := time.Since(origin.Received); err == nil || took != enrolment.RequestTime {
			t.Errorf("error %v after %v", err, took)
		}
	})
}
