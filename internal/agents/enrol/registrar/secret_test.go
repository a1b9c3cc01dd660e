package registrar

import (
	"fmt"
	"strings"
	"testing"

	"testudo/internal/agents/enrol/keystore"
	"testudo/internal/installation/agent"
)

func TestKeys_AreNeverShown(t *testing.T) {
	secret := agent.NewSecret("topsecret")
	e := keystore.Entry{ID: "007", Name: "web-01", Address: "any", Secret: secret}
	for _, holder := range []any{
		candidate{key: secret}, hold{entry: e}, &hold{entry: e}, change{entry: e, insert: &NewAgent{Key: secret}},
		[]change{{entry: e}}, NewAgent{Key: secret}, &Registration{Entry: e},
	} {
		if text := fmt.Sprintf("%v %+v %#v", holder, holder, holder); strings.Contains(text, "topsecret") {
			t.Errorf("%T shows its key: %s", holder, text)
		}
	}
}
