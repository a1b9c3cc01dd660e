package dapi

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"

	"testudo/internal/api/call/result"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/pairtest"
)

func TestWorker_StandsInForAMasterThatCannotAnswer(t *testing.T) {
	current, err := NewRegistry(Typed(Function{Module: "testudo.test", Name: "where", Feature: "where"},
		func(_ context.Context, c *Call, _ struct{}) (result.Result, error) {
			return result.NewPlain(map[string]string{"at": c.Node + ": " + c.WhyAlone})
		}))
	check.Must(t, err)
	for _, c := range []struct {
		master            *Registry
		isWazuh, isSingle bool
		want              string
	}{
		{master: current, want: `"m: "`},
		{master: current, isSingle: true, want: "w: the distributed API is off"},
		{master: current, isWazuh: true, want: "w: the master runs Wazuh"},
		{master: functions(t), want: "the master runs an older Testudo"},
		{want: "w: it isn't connected"},
	} {
		inBubble(t, func(t *testing.T) {
			log := check.NewLog().Logger()
			w := NewWorker(Config{Node: "w", Single: c.isSingle, Log: log}, current)
			t.Cleanup(w.Close)
			if c.master != nil {
				m := NewMaster(Config{Node: "m", Log: log}, c.master, recordedAgents, nil)
				t.Cleanup(m.Close)
				pairtest.Connect(t, "w", c.isWazuh, pairtest.Of(m.Offer), pairtest.Of(w.Offer))
				synctest.Wait()
			}
			overSocket, err := w.Ask(t.Context(), "1", ask{function: "testudo.test.where", requestType: LocalMaster}.JSON())
			check.Must(t, err)
			for _, answer := range [][]byte{overSocket, own(t, w, "testudo.test", "where", LocalMaster, "{}")} {
				if !strings.Contains(string(answer), c.want) {
					t.Errorf("got %s, want %s", answer, c.want)
				}
			}
		})
	}
}
