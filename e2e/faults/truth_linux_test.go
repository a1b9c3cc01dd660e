package faults

import (
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"testudo/internal/testkit/check"
	"testudo/internal/testkit/need"
)

// The tests in the files truth_* keep a model of what has happened to a cluster, and compare
// the cluster's answers with it. docs/internals/testing.md#the-test-that-knows-the-truth has the rules.

const (
	// seedsVariable selects the random sequences, as FIRST-LAST.
	seedsVariable = "TESTUDO_TRUTH"
	// storyVariable holds the sequences to play, one a line, as a failed test prints them.
	storyVariable = "TESTUDO_TRUTH_STORY"

	randomSteps = 8
	// settleTime is how long after a step an answer may be wrong. It allows for a busy machine.
	settleTime = 45 * time.Second
)

// truthStories are the sequences that run by default, beside one random sequence.
var truthStories = []string{
	"elected proxied: roll-back-retention, silence 1, kill 4, transfer 2, refuse-alerts, change-rule, start 4, empty-settings, misplace-rule, partition 2, install 2, reconnect 2, stale-names 3",
	"fixed direct bucket: flood-and-lose 3, join 3",
	"fixed direct: restore-over 3, reuse-id 3, limit-size, back-up 2, restart 2, move 1, install 1, flip-check 1, drain 2, flip-check 1, lose-disk 2, restore 2, forget 3",
	"elected proxied bucket clocks: start-ahead 3, clock-behind 4, clock-ahead 2, change-zone 2, change-zone 2, block-inbound 1, reconnect 1, outage, scale-out, pass-days",
	"fixed direct disks: cut-power 2, clone 1, scale-down 3, burst 2, cut-power 1, hang-disk 3",
}

func TestTruth_Stories(t *testing.T) {
	t.Parallel()
	stories := truthStories
	if lines := os.Getenv(storyVariable); lines != "" {
		stories = strings.Split(lines, "\n")
	}
	for _, story := range stories {
		shape, steps, _ := strings.Cut(story, ": ")
		t.Run(shape, func(t *testing.T) {
			t.Parallel()
			w := newTruth(t, shape)
			for name := range strings.SplitSeq(steps, ", ") {
				w.play(name)
			}
			w.finish()
		})
	}
}

func TestTruth_Random(t *testing.T) {
	t.Parallel()
	first, last := uint64(1), uint64(1)
	if seeds := os.Getenv(seedsVariable); seeds != "" {
		_, err := fmt.Sscanf(seeds, "%d-%d", &first, &last)
		check.Must(t, err)
	}
	shapes := []string{"elected proxied", "elected direct", "fixed proxied", "elected proxied", "fixed direct", "elected proxied bucket", "fixed direct bucket"}
	for seed := first; seed <= last; seed++ {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			random := rand.New(rand.NewPCG(seed, 53))
			w := newTruth(t, shapes[seed%uint64(len(shapes))]+optionalShapes())
			for range randomSteps {
				w.play(w.chooseStep(random))
			}
			w.finish()
		})
	}
}

// optionalShapes returns the words of a shape that not every machine allows, if this one does.
func optionalShapes() (words string) {
	if _, err := need.ShiftedClocks.Find(); err == nil {
		words += " clocks"
	}
	if _, err := need.LoopDevice.Find(); err == nil {
		words += " disks"
	}
	return words
}

// chooseStep returns the name of a possible step. Each kind of step is as likely as any other.
// If only isn't empty, it lists the kinds to choose from.
func (w *truth) chooseStep(random *rand.Rand, only ...string) string {
	var kinds []string
	names := map[string][]string{}
	for _, s := range w.steps() {
		kind, _, _ := strings.Cut(s.name, " ")
		if !s.isPossible || len(only) > 0 && !slices.Contains(only, kind) {
			continue
		}
		if names[kind] == nil {
			kinds = append(kinds, kind)
		}
		names[kind] = append(names[kind], s.name)
	}
	chosen := names[kinds[random.IntN(len(kinds))]]
	return chosen[random.IntN(len(chosen))]
}

// play takes one step, and then asks all questions.
func (w *truth) play(name string) {
	steps := w.steps()
	i := slices.IndexFunc(steps, func(s truthStep) bool { return s.name == name && s.isPossible })
	if i < 0 {
		w.t.Fatalf("the step %q is unknown, or impossible now", name)
	}
	w.playStep(name, steps[i].take)
}

func (w *truth) playStep(name string, take func()) {
	w.story = append(w.story, name)
	began := time.Now()
	w.isInStep.Store(true)
	take()
	w.isInStep.Store(false)
	taken := time.Now()
	w.settle()
	w.t.Logf("%s %s: took %.1f s, settled in %.1f s", began.Format(time.TimeOnly), name, taken.Sub(began).Seconds(), time.Since(taken).Seconds())
}

// healingSteps are the kinds of steps that end faults, in the order in which finish takes them.
var healingSteps = []string{"reconnect", "start", "restore", "join", "undrain", "wake"}

func (w *truth) heal() {
	for name := w.nextHealingStep(); name != ""; name = w.nextHealingStep() {
		w.play(name)
	}
}

// finish heals all faults, and demands complete answers.
func (w *truth) finish() {
	w.heal()
	w.isHealed = true
	if hasStep(w.story, clockFaults...) {
		w.since = "all" // a shorter period lacks the alerts of a wrong clock, and says so
	}
	w.confirmRetention()
	w.acceptGaps()
	w.settle()
}

func (w *truth) nextHealingStep() string {
	for _, kind := range healingSteps {
		for _, s := range w.steps() {
			if s.isPossible && strings.HasPrefix(s.name, kind+" ") {
				return s.name
			}
		}
	}
	return ""
}
