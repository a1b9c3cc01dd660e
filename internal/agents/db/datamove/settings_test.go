package datamove

import (
	"testing"
	"time"

	"testudo/internal/agents/db/agenttable"
)

const someModules = `ok {"wmodules":[{"sca":{"enabled":"yes"}},{"cis-cat":{"disabled":"yes"}},{"syscollector":{"disabled":"no","packages":"no"}}]}`

func TestStanding_DisabledModules(t *testing.T) {
	inWorld(t, func(w *world) {
		w.locked(func() {
			w.settings = map[string]string{sections[0].request: someModules, sections[1].request: "err Connection refused"}
		})
		w.moveTo(w.a)
		w.install("bash")
		left := time.Now()
		w.b.stop()
		w.pass(time.Minute)
		w.number += 10
		w.moveTo(w.a)
		w.pass(surveyDelay + time.Second)
		w.a.expectStale(agenttable.Benchmarks, false)
		if got := w.a.Standing(t.Context(), 1, agenttable.Packages); got.IsStale || got.AsOf.UnixMilli() != left.UnixMilli() {
			t.Errorf("the rows of a disabled table have %+v", got)
		}
		w.a.expectStale(agenttable.Files, true) // the daemon may be starting
		w.pass(startTime)
		w.a.expectStale(agenttable.Baselines, false)
		w.a.expectStale(agenttable.Policies, true)
		w.a.expectStale(agenttable.Findings, true)
	})
}

func TestSection_Disabled(t *testing.T) {
	for _, c := range []struct {
		section int
		reply   string
		want    agenttable.Parts
	}{
		{0, someModules, agenttable.Benchmarks | agenttable.Packages},
		{0, `ok {"wmodules":[]}`, sections[0].parts},
		{0, `ok {}`, 0},
		{0, "err Too many requests", 0},
		{1, "err Could not get requested section", agenttable.Baselines},
		{1, `ok {"syscheck":{"disabled":"no"}}`, 0},
		{2, `ok {"rootcheck":{"disabled":"yes"}}`, agenttable.Findings},
	} {
		if got, _ := sections[c.section].disabled([]byte(c.reply), true); got != c.want {
			t.Errorf("%s: got %b, want %b", c.reply, got, c.want)
		}
	}
}

func FuzzDisabled(f *testing.F) {
	f.Add([]byte(someModules))
	f.Fuzz(func(t *testing.T, reply []byte) {
		for _, s := range sections {
			if parts, _ := s.disabled(reply, true); parts&^s.parts != 0 {
				t.Errorf("%q disables %b", s.request, parts)
			}
		}
	})
}
