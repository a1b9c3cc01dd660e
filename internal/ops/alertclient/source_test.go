package alertclient

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/api/functions/alertsearch"
	"testudo/internal/api/functions/searchapi"
	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/testkit/check"
)

func TestHomeStore_NamesMisdatedAlerts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		put := func(name, text string) {
			path := filepath.Join(dir, name)
			check.Must(t, os.MkdirAll(filepath.Dir(path), 0o750))
			check.Must(t, os.WriteFile(path, []byte(text+"\n"), 0o600))
		}
		ahead := time.Now().Add(48 * time.Hour) // the node's clock when it stopped
		put(layout.TrustedTime, fmt.Sprintf(`{"version":1,"wall":%q}`, ahead.Format(time.RFC3339)))
		alert := fmt.Sprintf(`{"timestamp":%q,"rule":{"level":5,"id":"1"},"agent":{"id":"000","name":"n"},"id":"1.0"}`,
			ahead.Format("2006-01-02T15:04:05.000-0700"))
		put(ahead.Format("logs/alerts/2006/Jan/ossec-alerts-02.json"), alert)

		cfg := new(config.Config)
		cfg.Analysis.JSONAlerts = true
		store := homeStore(dir, cfg, nil)
		defer func() { check.Must(t, store.Close()) }()
		search := searchapi.OfStore(store, "", "", alertsearch.Coverage{})
		request := searchapi.Request{Operation: searchapi.List, Since: "24h", Limit: 10}
		answer, err := search.Run(t.Context(), searchapi.Operator(), request)
		check.Must(t, err)
		if gaps := fmt.Sprint(answer.Gaps); !strings.Contains(gaps, "its clock was 2 days") {
			t.Errorf("got the gaps %s", gaps)
		}
	})
}
