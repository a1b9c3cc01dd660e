package mounted

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"testudo/internal/cluster/exchange/health"
	"testudo/internal/cluster/transport/member"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/logging"
)

// scaleFile is the file of Dirs.Settings with the name and the size of the workers' StatefulSet.
const scaleFile = "worker-pods"

// restartTime is how long a worker beyond the set's size may take to restart. Such a worker runs
// after "kubectl scale", and while the mounted file lags behind a scale-up.
const restartTime = 25 * time.Second

// podSet stands for the pods NAME-0 to NAME-(size-1).
type podSet struct {
	name string
	size int
}

func parsePodSet(text string) (set podSet, _ error) {
	if _, err := fmt.Sscanf(text, "%s %d", &set.name, &set.size); err != nil || set.size < 0 {
		return set, errors.New(scaleFile + ` must have a name and a number, such as "testudo-worker 2"`)
	}
	return set, nil
}

// hasRemoved reports whether an absent worker has left because the set has shrunk. A worker that
// hasn't announced its stop may have lost events, so an operator must see that it is absent.
func (s podSet) hasRemoved(worker member.Departure) bool {
	suffix, isMember := strings.CutPrefix(worker.Name, s.name+"-")
	ordinal, err := strconv.Atoi(suffix)
	isSurplus := isMember && err == nil && ordinal >= s.size
	return isSurplus && worker.Parting == member.Announced && time.Since(worker.Ended) >= restartTime
}

// Scale makes the master forget the workers that a scale-down has removed (docs/containers.md#scale).
type Scale struct {
	Dirs   Dirs
	Absent func() []member.Departure
	Forget func(ctx context.Context, node string) (health.ForgetResult, error)
	Log    *slog.Logger
}

// Run looks for removed workers every second, until ctx ends.
func (s *Scale) Run(ctx context.Context) error {
	for lifecycle.WaitTick(ctx, pollInterval) {
		if err := s.forgetRemoved(ctx); err != nil && ctx.Err() == nil {
			s.Log.Warn("Can't forget the workers that were scaled down, so they count as absent.", "error", err)
			lifecycle.Sleep(ctx, retryTime)
		}
	}
	return nil
}

func (s *Scale) forgetRemoved(ctx context.Context) error {
	text, err := os.ReadFile(filepath.Join(s.Dirs.Settings, scaleFile))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	set, err := parsePodSet(string(text))
	if err != nil {
		return err
	}
	for _, worker := range s.Absent() {
		if set.hasRemoved(worker) {
			return s.forget(ctx, worker.Name) // only one, because the others may come back meanwhile
		}
	}
	return nil
}

func (s *Scale) forget(ctx context.Context, worker string) error {
	result, err := s.Forget(ctx, worker)
	if err != nil {
		return err
	}
	text := "Forgot the worker " + logging.Quote(worker) + ", which was scaled down."
	if len(result.Alerts) > 0 {
		s.Log.Warn(text + " Some of its alerts are only on its volume; see 'testudo alerts gaps'.")
	} else {
		s.Log.Info(text)
	}
	return nil
}
