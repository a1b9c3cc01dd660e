package engine

import (
	"fmt"
	"strings"
	"testing"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/rules/ruleset"
)

// healthMessage returns an event whose detail would match ordinary rules.
func healthMessage(severity string, state event.HealthState) string {
	return string(event.Health{
		State: state, Severity: severity, Condition: "disk-low:logs", Node: "second", Summary: "second: The disk is low",
		Detail: "error: No space left on device; Failed password for root" + strings.Repeat(".", 1500),
	}.Message())
}

// healthVerdicts returns ID/LEVEL for the beginning and the end of each severity.
func healthVerdicts(t *testing.T, w *Worker) string {
	t.Helper()
	var all []string
	for _, severity := range []string{"critical", "warning", "note"} {
		for _, state := range []event.HealthState{event.HealthBegan, event.HealthEnded} {
			_, v := processMessage(t, w, healthMessage(severity, state))
			if v.Rule == nil || !v.Rule.IsOwn || !strings.Contains(v.Rule.Groups, "cluster_health,") {
				t.Fatalf("%s %s: rule %+v", severity, state, v.Rule)
			}
			all = append(all, fmt.Sprint(v.Rule.ID, "/", v.Rule.Level))
		}
	}
	return strings.Join(all, " ")
}

const builtInVerdicts = "181/12 182/12 183/8 184/8 185/3 186/3"

// withLocalRules returns a session with a minimal ruleset, and the number of its warnings.
func withLocalRules(t *testing.T, rules string) (*Worker, int) {
	t.Helper()
	rules = `<group name="local,"><rule id="1" level="0" noalert="1"></rule>` + rules + `</group>`
	source := ruleset.Source{
		Decoders: []ruleset.File{{Name: "d.xml", Text: []byte(`<decoder name="disk"><prematch>space</prematch></decoder>
<decoder name="forwarded"><program_name>^ossec</program_name><plugin_decoder>OSSECAlert_Decoder</plugin_decoder></decoder>`)}},
		Rules: []ruleset.File{{
			Name: "r.xml",
			Text: []byte(strings.ReplaceAll(rules, "</rule>", "<description>d</description></rule>")),
		}},
	}
	set, problems, err := source.Compile()
	mustSucceed(t, err)
	return session(t, set), len(problems)
}

func TestHealth_WholeRulesets(t *testing.T) {
	source, err := ruleset.Shipped()
	mustSucceed(t, err)
	shipped, _, err := source.Compile()
	mustSucceed(t, err)
	if got := healthVerdicts(t, session(t, shipped)); got != builtInVerdicts {
		t.Errorf("shipped rules: %s", got)
	}
	t.Run("Wazuh", func(t *testing.T) {
		if got := healthVerdicts(t, session(t, load(t, shippedFiles(t), ruleset.Settings{}))); got != builtInVerdicts {
			t.Error(got)
		}
	})
}

func TestHealth_UsersRules(t *testing.T) {
	const disk = `<field name="cluster_health.condition">^disk-low</field>`
	for rules, want := range map[string]string{
		``: builtInVerdicts,
		`<rule id="20" level="15"><if_level>3</if_level></rule>`:                                                             builtInVerdicts,
		`<rule id="20" level="15"><group>cluster,</group></rule><rule id="21" level="9"><if_group>cluster</if_group></rule>`: builtInVerdicts,

		`<rule id="20" level="0"><if_sid>183,184</if_sid>` + disk + `</rule>`:  "181/12 182/12 20/0 20/0 185/3 186/3",
		`<rule id="20" level="2"><if_sid>180</if_sid>` + disk + `</rule>`:      "20/2 20/2 20/2 20/2 20/2 20/2",
		`<rule id="20" level="5"><if_group>cluster_health</if_group></rule>`:   "20/5 20/5 20/5 20/5 20/5 20/5",
		`<rule id="181" level="7" overwrite="yes"><if_sid>180</if_sid></rule>`: "181/7 182/12 183/8 184/8 185/3 186/3",
		`<rule id="180" level="0" overwrite="yes"></rule>`:                     builtInVerdicts,

		`<rule id="20" level="14" frequency="6" timeframe="60"><if_matched_group>cluster_health</if_matched_group></rule>`: "181/12 182/12 183/8 184/8 185/3 20/14",
	} {
		w, warnings := withLocalRules(t, rules)
		if got := healthVerdicts(t, w); got != want || warnings > 0 {
			t.Errorf("%s: %s with %d warnings, want %s", rules, got, warnings, want)
		}
	}
}

func TestHealth_TakenID(t *testing.T) {
	w, warnings := withLocalRules(t,
		`<rule id="181" level="5"><match>mine</match></rule><rule id="20" level="6"><if_sid>181</if_sid></rule>`)
	if got := healthVerdicts(t, w); got != builtInVerdicts || warnings != 1 {
		t.Errorf("%s with %d warnings", got, warnings)
	}
	if _, v := processMessage(t, w, "1:/log:mine"); v.Rule == nil || v.Rule.ID != 20 || v.Rule.IsOwn {
		t.Errorf("the user's event fired %+v", v.Rule)
	}
}

func TestHealth_OnlyFromTheNode(t *testing.T) {
	w, _ := withLocalRules(t, `<rule id="20" level="5"><match>mine</match></rule>`)
	const forwarded = "2:192.0.2.1:Oct  1 12:00:00 vm ossec: Alert Level: 12; Rule: %d - d; Location: testudo-health;  down"
	if _, v := processMessage(t, w, fmt.Sprintf(forwarded, 20)); v.Rule == nil {
		t.Fatal("an ordinary alert isn't forwarded")
	}
	text := strings.TrimPrefix(healthMessage("critical", event.HealthBegan), "1:testudo-health:")
	for _, message := range []string{
		"1:[007] (web) any->testudo-health:" + text,
		"2:192.0.2.1:" + text,
		"1:/var/log/syslog:" + text,
		"1:API-Webhook:1:testudo-health:" + text,
		fmt.Sprintf(forwarded, 181),
	} {
		if _, v := processMessage(t, w, message); v.Rule != nil {
			t.Errorf("%.80s fired rule %d", message, v.Rule.ID)
		}
	}
}
