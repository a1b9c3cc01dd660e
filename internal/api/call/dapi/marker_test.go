package dapi

import (
	"bytes"
	"context"
	"testing"

	"testudo/internal/api/call/result"
	"testudo/internal/installation/errcode"
)

// An answer must never contain a type marker such as "__unhandled_exc__", whichever
// function or node produced it. A Wazuh node would run the marker as code.
func TestAnswers_CarryNoCode(t *testing.T) {
	forBothPeers(t, func(t *testing.T, plain bool) {
		withMarker := func(cfg *Config) {
			cfg.Fallback = fallbackFunc(func(context.Context, []byte) ([]byte, error) {
				return result.Outcome{Result: &result.Plain{Body: []byte(`{"data": {"__unhandled_exc__": {}}}`)}}.JSON(), nil
			})
		}
		w := newWorld(t, withMarker)
		worker := w.join("w3", plain, withMarker)
		for _, request := range []ask{
			{"wazuh.agent.get_agent_config", `{}`, LocalMaster, ""},
			{"wazuh.agent.get_agent_config", `{"agent_list": ["005"]}`, DistributedMaster, ""},
			{"wazuh.agent.get_agent_config", `{"agent_list": ["001", "005"]}`, DistributedMaster, ""},
		} {
			answer, err := worker.Ask(t.Context(), "7", request.JSON())
			if code(t, mustAsk(t, answer, err)) != errcode.Unspecified || bytes.Contains(answer, []byte("__unhandled_exc__")) {
				t.Errorf("%+v: %s", request, answer)
			}
		}

		// The master must also refuse a marker in a Wazuh worker's answer, because that
		// worker doesn't check for markers.
		unchecked := reply{raw: result.Outcome{Result: &result.Plain{Body: []byte(`{"__callable__": {}}`)}}.Pieces()}
		if r := w.refuseCode(&job{Request: new(Request)}, unchecked); r.raw != nil || r.outcome.Err == nil {
			t.Errorf("the master passes on %s", r.raw.Join())
		}
	})
}
