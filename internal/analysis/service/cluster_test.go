package service

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"testing"

	"testudo/internal/platform/status"
)

// countingRules is testRules plus a rule that counts one user's events across the
// cluster.
var countingRules = strings.Replace(testRules, "</group>", `<rule id="102" level="7" frequency="2" timeframe="3600"><if_matched_sid>100</if_matched_sid>
<same_user/><group>cluster_frequency,</group><description>App: $(dstuser) again</description></rule></group>`, 1)

func newCountingConfig(t testing.TB) Config {
	t.Helper()
	c := newConfig(newHome(t))
	writeFile(t, c.Home, testRuleFile, countingRules)
	return c
}

// forwardedEventOf analyses message and returns the record that a worker node would send to
// the master for cluster-wide counting.
func forwardedEventOf(t testing.TB, message string) (record []byte) {
	t.Helper()
	c := newCountingConfig(t)
	c.Share = func(shared []byte) { record = bytes.Clone(shared) }
	s, stop := start(t, c)
	if err := s.Submit(t.Context(), []byte(message)); err != nil {
		t.Fatal(err)
	}
	stop()
	return record
}

const userEvent = "1:[001] (a) any->/x:Dec 18 21:00:00 h app: user="

func TestCountForwarded(t *testing.T) {
	record, c := forwardedEventOf(t, userEvent+"root"), newCountingConfig(t)
	c.CountsCluster = true
	s, stop := start(t, c)
	if err := s.CountForwarded([][]byte{record, []byte("garbage"), record}, 0); err != nil {
		t.Fatal(err)
	}
	stop()
	if alerts := readLines(t, c.Home, "logs/alerts/alerts.json"); len(alerts) != 1 || !strings.Contains(alerts[0], "App: root again") {
		t.Errorf("alerts %q", alerts)
	}
	if archived := readLines(t, c.Home, "logs/archives/archives.json"); archived[0] != "" {
		t.Errorf("the master archives events of another node: %q", archived)
	}
	if err := s.CountForwarded([][]byte{record}, 0); !errors.Is(err, ErrNotCounting) {
		t.Errorf("after the stop: %v", err)
	}
}

// FuzzCountForwarded checks that the master doesn't panic, whatever record another node
// sends.
func FuzzCountForwarded(f *testing.F) {
	f.Add(forwardedEventOf(f, userEvent+"root"))
	c := newCountingConfig(f)
	c.CountsCluster = true
	s, _ := start(f, c)
	f.Fuzz(func(t *testing.T, record []byte) {
		if err := s.CountForwarded([][]byte{record, record}, 0); err != nil {
			t.Fatal(err)
		}
	})
}

func TestService_FullMemoryIsReported(t *testing.T) {
	c := newCountingConfig(t)
	c.Health, c.MemoryBytes, c.Settings.MemorySize = status.NewBoard(), 64<<10, 0
	s, _ := start(t, c)
	for user := range 1000 {
		if err := s.Submit(t.Context(), fmt.Append(nil, userEvent, user)); err != nil {
			t.Fatal(err)
		}
	}
	until(func() bool { return len(c.Health.All()) > 0 && s.totals().received == 1000 })
	if all := c.Health.All(); all[0].Name != memoryFull.Name || !strings.Contains(all[0].Detail, "64KiB. Rule 102") {
		t.Errorf("%+v", all)
	}
	if st := s.Statistics(); st.Evicted == 0 || st.MemoryBytes > c.MemoryBytes || st.MemoryUsed < 0.9 {
		t.Errorf("%+v", st)
	}
}
