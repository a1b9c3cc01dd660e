package daily

import (
	"crypto/sha256"
	"fmt"
	"os"
	"runtime"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/platform/status"
	"testudo/internal/testkit/check"
)

func TestFinish_OnManyProcessors(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(6))
	var text string
	for n := range 5 {
		text += strings.Repeat(fmt.Sprintln("the line of block", n), 50_000)
	}
	const name = december + "16.json"
	w := newWorker(t, files{name: text})
	check.Must(t, runRound(t, w.finishDays, today))
	sums, err := os.ReadFile(w.path(name + ".sum"))
	check.Must(t, err)
	sum := fmt.Sprintf("%x", sha256.Sum256([]byte(text)))
	if read(t, w, name+".gz") != text || !strings.Contains(string(sums), sum) || problems(t, w) != nil {
		t.Errorf("the compressed text or its checksums are wrong: %s", sums)
	}
}

func TestLag_WarnsIfCompressionTakesHalfADay(t *testing.T) {
	for bytesAnHour, conditions := range map[int]int{5: 1, 10: 0} {
		synctest.Test(t, func(t *testing.T) {
			w := newWorker(t, files{december + "16.json": strings.Repeat("x", 100)})
			w.Health, w.Metrics = status.NewBoard(), status.NewRegistry("")
			st, err := w.takeStock(today)
			w.measureLag(st)
			time.Sleep(time.Hour)
			check.Must(t, err)
			check.Must(t, w.noteProgress(&block{text: make([]byte, bytesAnHour)}))
			if got := w.Metrics.Gather(); len(w.Health.All()) != conditions || got[0].Value != float64(100-bytesAnHour) {
				t.Errorf("at %d bytes an hour: %v, %v", bytesAnHour, w.Health.All(), got)
			}
			check.Must(t, w.finishDays(t.Context(), today))
			if len(w.Health.All()) > 0 || w.lag.left > 0 {
				t.Errorf("%d bytes are left: %v", w.lag.left, w.Health.All())
			}
		})
	}
}
