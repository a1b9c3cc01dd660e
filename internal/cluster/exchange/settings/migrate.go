package settings

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sort"
	"strconv"
	"time"

	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/installation/localsettings"
	"testudo/internal/platform/lifecycle"
)

// firstOfferTime is how long a busy master may take to check its settings for the first time.
const firstOfferTime = 10 * time.Second

// Differences returns the result of Keeper.Differences for the master's settings, whether or not
// this node follows. The master must follow or have a follower.
func (w *Worker) Differences(ctx context.Context) ([]string, error) {
	s := w.session.Load()
	if s == nil {
		return nil, errors.New("this node has no connection to the master")
	}
	w.mu.Lock()
	r := report{w.follows, w.problem}
	w.mu.Unlock()
	e, err := w.fetch(ctx, s, r, nil)
	for wait := time.Now().Add(firstOfferTime); errors.Is(err, errNoOffer) && ctx.Err() == nil && time.Now().Before(wait); { // the master may just have got its identity
		lifecycle.Sleep(ctx, settleTime)
		e, err = w.fetch(ctx, s, r, nil)
	}
	if err != nil {
		return nil, err
	}
	return w.Keeper.Differences(e.files)
}

// Differences returns the names of the effective settings, and of the other files, that would
// change if the node followed a master with this Set. It never returns values.
func (k *Keeper) Differences(set Set) ([]string, error) {
	local, err := k.read(secretFiles(set))
	if err != nil {
		return nil, err
	}
	next, err := render(set, local)
	if err != nil {
		return nil, err
	}
	var names []string
	for file := range local.changesTo(next) {
		if InRuleset(file) {
			names = append(names, rulesetDir+"/")
		} else if file != layout.EnrolPassword || usesPassword(next) {
			names = append(names, differences(file, local[file], next[file])...)
		}
	}
	before, after := k.effective(local), k.effective(next)
	sort.Strings(names)
	return slices.DeleteFunc(slices.Compact(names), func(name string) bool { // drop settings with the same effect, such as a default that is spelt out
		return before[name] != "" && before[name] != "***" && before[name] == after[name]
	}), nil
}

// effective returns the value of each setting, as "testudo node -t -v" shows it.
func (k *Keeper) effective(local Set) map[string]string {
	cfg, _ := k.load(local) // invalid values show as their defaults
	values := map[string]string{}
	for _, s := range cfg.Explain() {
		values[s.Path] = s.Value
	}
	return values
}

// SetFollow writes settings.follow into testudo.yaml.
func (k *Keeper) SetFollow(follow bool) error {
	k.mu.Lock()
	defer k.mu.Unlock()
	local := Set{}
	err := k.readInto(local, []string{layout.Settings})
	text, parseErr := localsettings.WithOwn(local[layout.Settings], config.FollowSetting, strconv.FormatBool(follow))
	if err = errors.Join(err, parseErr); err == nil {
		err = k.write(Set{layout.Settings: text})
	}
	if err != nil {
		return fmt.Errorf("set %s in %s: %w", config.FollowSetting, layout.Settings, err)
	}
	return nil
}
