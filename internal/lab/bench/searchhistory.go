package bench

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"runtime"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"testudo/internal/analysis/alerts/alertindex"
	"testudo/internal/analysis/dayfile"
	"testudo/internal/installation/layout"
	"testudo/internal/lab/poll"
	"testudo/internal/platform/blockgzip"
	"testudo/internal/platform/lazyregexp"
)

const (
	searchAgents = 1000
	alertsPerDay = 2_000_000
	rareWord     = "xylophone" // one alert of each day has it

	commonAddresses = 100

	// The searches count the alerts that have these.
	countedTechnique = "T1110"
	countedGroup     = "authentication_failed"
	countedUser      = "deploy"
	countedAddress   = 7 // see appendAddress
)

// searchHistory writes the alerts of the days before yesterday.
type searchHistory struct {
	dir          alertindex.Dir
	end          time.Time // the midnight after the newest day
	samples      []searchSample
	addresses    int // the number of rare ones; 0 for 50,000
	days, alerts int

	mu     sync.Mutex // guards counts while days are written
	counts searchCounts
}

// searchSample is a real alert.
type searchSample struct {
	pieces [][]byte     // see cutAroundValues
	counts searchCounts // each is 1 or 0; address is 1 if it has any source address
}

// searchCounts holds the numbers of alerts with countedTechnique and so on.
type searchCounts struct{ technique, group, user, address int }

func (c *searchCounts) add(other searchCounts) {
	c.technique += other.technique
	c.group += other.group
	c.user += other.user
	c.address += other.address
}

// newSearchSample finds what the searches count in an alert, without the code that they use.
func newSearchSample(line []byte) searchSample {
	count := func(pattern *lazyregexp.Regexp) int { return len(pattern.FindAllIndex(line, 1)) }
	return searchSample{
		pieces: cutAroundValues(bytes.Clone(line)),
		counts: searchCounts{count(hasTechnique), count(hasGroup), count(hasUser), count(hasAddress)},
	}
}

var (
	hasTechnique = lazyregexp.New(`"mitre":\{"id":\[[^\]]*"` + countedTechnique + `[."]`)
	hasGroup     = lazyregexp.New(`"groups":\[[^\]]*"` + countedGroup + `"`)
	hasUser      = lazyregexp.New(`"(dstuser|srcuser|targetUserName)":"` + countedUser + `["(]`)
	hasAddress   = lazyregexp.New(`"(srcip|ipAddress)":"\d+\.`)
)

// appendAddress appends the address with a number.
func appendAddress(dst []byte, number int) []byte {
	n := uint32(number) * 2654435761
	return fmt.Appendf(dst, "%d.%d.%d.%d", n>>24, n>>16&255, n>>8&255, n&255)
}

// replaced matches an alert's time, its id and its addresses.
var replaced = lazyregexp.New(`^\{"timestamp":"[^"]*"|"id":"\d{10,}\.\d+"|\b\d{1,3}\.\d{1,3}\.\d{1,3}\.\d{1,3}\b`)

// sample has the node analyse messages, and returns the mean size of their alerts.
func (h *searchHistory) sample(ctx context.Context, home string, messages [][]byte) (size int, err error) {
	h.dir, h.end = alertindex.Dir{Home: home}, time.Now().UTC().Truncate(24*time.Hour).AddDate(0, 0, -2)
	alerts, err := poll.OpenTail(filepath.Join(home, layout.AlertsJSON))
	if err != nil {
		return 0, err
	}
	defer alerts.Close()
	t, err := newEventTarget(ctx, home)
	if err != nil {
		return 0, err
	}
	for _, message := range messages {
		err = errors.Join(err, t.send(ctx, message))
	}
	_, settleErr := t.settle(ctx, len(messages))
	readErr := alerts.Drain(func(line []byte) {
		h.samples = append(h.samples, newSearchSample(line))
		size += len(line)
	})
	if err = errors.Join(err, settleErr, readErr, t.close()); err != nil {
		return 0, err
	}
	if len(h.samples) == 0 {
		return 0, errors.New("the events have raised no alert")
	}
	return size / len(h.samples), nil
}

// cutAroundValues returns an alert's fixed texts and replaced values in turn.
func cutAroundValues(line []byte) (pieces [][]byte) {
	at := 0
	for _, m := range replaced.FindAllIndex(line, -1) {
		pieces = append(pieces, line[at:m[0]], line[m[0]:m[1]])
		at = m[1]
	}
	return append(pieces, line[at:])
}

func (h *searchHistory) start() time.Time { return h.end.AddDate(0, 0, -h.days) }

func (h *searchHistory) file(day time.Time) dayfile.ID {
	return dayfile.ID{Day: dayfile.DayOf(day)}
}

// grow adds earlier days until there are this many alerts.
func (h *searchHistory) grow(ctx context.Context, alerts int) error {
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(runtime.GOMAXPROCS(0))
	for h.alerts < alerts {
		count := min(alerts-h.alerts, alertsPerDay)
		h.days, h.alerts = h.days+1, h.alerts+count
		day := h.start()
		g.Go(func() error { return h.writeDay(ctx, day, count) })
	}
	return g.Wait()
}

func (h *searchHistory) writeDay(ctx context.Context, day time.Time, count int) error {
	name := filepath.Join(h.dir.Home, h.dir.Name(h.file(day))+".gz")
	if err := os.MkdirAll(filepath.Dir(name), 0o750); err != nil {
		return err
	}
	file, err := os.Create(name)
	if err != nil {
		return err
	}
	text, in := io.Pipe()
	var g errgroup.Group
	g.Go(func() error { return in.CloseWithError(h.writeAlerts(ctx, in, day, count)) })
	_, err = io.Copy(file, blockgzip.Compress(text))
	return errors.Join(err, text.Close(), g.Wait(), file.Close())
}

// writeAlerts writes copies of random samples. Half of them get a common address, and the
// others a rare one.
func (h *searchHistory) writeAlerts(ctx context.Context, to io.Writer, day time.Time, count int) error {
	w, random := bufio.NewWriterSize(to, 64<<10), rand.New(rand.NewPCG(uint64(day.Unix()), 1)) //nolint:gosec // test data
	var line, address []byte
	var counts searchCounts
	for i := 0; i < count && ctx.Err() == nil; i++ {
		at := day.Add(24 * time.Hour / time.Duration(count) * time.Duration(i))
		addresses := commonAddresses
		if i%2 == 1 {
			addresses = cmp.Or(h.addresses, 50_000)
		}
		number := random.IntN(addresses)
		line, address = line[:0], appendAddress(address[:0], number)
		sample := h.samples[random.IntN(len(h.samples))]
		if number != countedAddress {
			sample.counts.address = 0
		}
		counts.add(sample.counts)
		for j, piece := range sample.pieces {
			switch {
			case j%2 == 0:
				line = append(line, piece...)
			case piece[0] == '{':
				line = append(at.AppendFormat(append(line, `{"timestamp":"`...), "2006-01-02T15:04:05.000-0700"), '"')
			case piece[0] == '"':
				line = fmt.Appendf(line, `"id":"%d.%d"`, at.Unix(), 400*i)
			default:
				line = append(line, address...)
			}
		}
		if i == count/2 {
			line = bytes.Replace(line, []byte(`"location":"`), []byte(`"location":"`+rareWord+" "), 1)
		}
		if _, err := w.Write(line); err != nil {
			return err
		}
	}
	h.mu.Lock()
	h.counts.add(counts)
	h.mu.Unlock()
	return errors.Join(w.Flush(), ctx.Err())
}

// isIndexed reports whether the oldest day, which the node takes last, has its index.
func (h *searchHistory) isIndexed() bool {
	f, err := h.dir.Open(h.file(h.start()))
	if err != nil {
		return false
	}
	defer f.Close()
	f.ReadIndex()
	return f.IsIndexed()
}

func (h *searchHistory) indexSize() (size int64) {
	names, _ := filepath.Glob(filepath.Join(h.dir.Home, layout.AlertsDir, ".index/*.gz.index")) // the pattern is valid
	for _, name := range names {
		if info, err := os.Stat(name); err == nil {
			size += info.Size()
		}
	}
	return size
}
