package fanout

import (
	"context"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"testudo/internal/cluster/transport/operator"
	"testudo/internal/installation/errcode"
	"testudo/internal/testkit/pairtest"
)

var greet = operator.Command[string, []string]{Name: "t_greet", OnWorker: operator.Relayed}

func TestRelay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		master := Relayed{greet.Name: operator.Handle(greet, func(_ context.Context, name string) ([]string, error) {
			return []string{"hello", name}, nil
		})}
		var worker Relay
		send := worker.Handler(greet.Name)
		if _, err := operator.Call(t.Context(), send, greet, "w"); !errcode.Has(err, errcode.NotConnected) {
			t.Errorf("without a master: %v", err)
		}
		pairtest.Connect(t, "w", false, pairtest.Of(master.Offer), pairtest.Of(worker.Offer))
		synctest.Wait()
		if words, err := operator.Call(t.Context(), send, greet, "w"); !slices.Equal(words, []string{"hello", "w"}) {
			t.Errorf("got %q, %v", words, err)
		}
		_, err := operator.Call(t.Context(), send, greet, strings.Repeat("w", MaxRequest+1))
		if err == nil || !strings.Contains(err.Error(), "too long") {
			t.Errorf("a long request: %v", err)
		}
		if _, err := worker.Handler("t_newer")(t.Context(), nil); err == nil || err.Error() != operator.Unknown("t_newer").Error() {
			t.Errorf("a command that the master lacks: %v", err)
		}
	})
}
