package managerapi

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"strconv"
	"strings"
	"time"

	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/result"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/layout"
)

const (
	hourlyDir = "stats/hourly-average"
	weeklyDir = "stats/weekly-average"

	maxTotalsBytes = 16 << 20 // size limit of one day's totals
	maxCountBytes  = 64       // size limit of a file that holds one number
	maxStateBytes  = 256 << 10
)

// newStatsResult returns an empty result with Wazuh's messages for statistics.
func newStatsResult(what, of string) *result.Affected {
	return &result.Affected{
		AllMsg:  "Statistical information " + what + "for each " + of + " was successfully read",
		SomeMsg: "Could not read statistical information " + what + "for some " + of + "s",
		NoneMsg: "Could not read statistical information " + what + "for any " + of,
	}
}

type totalsArgs struct {
	Date *result.Time `json:"date" required:"true"`
}

// alertCount is the number of alerts that one rule raised in an hour.
type alertCount struct {
	Rule  int64 `json:"sigid"`
	Level int64 `json:"level"`
	Times int64 `json:"times"`
}

// hourTotals holds the event counts of one hour.
type hourTotals struct {
	Hour     int64        `json:"hour"`
	Alerts   []alertCount `json:"alerts"`
	Total    int64        `json:"totalAlerts"`
	Events   int64        `json:"events"`
	Files    int64        `json:"syscheck"`
	Firewall int64        `json:"firewall"`
}

func (a *API) totals(_ context.Context, c *dapi.Call, args totalsArgs) (result.Result, error) {
	if args.Date == nil {
		return nil, &dapi.ArgumentError{Function: moduleStats + ".totals", Reason: "no date"}
	}
	day := time.Time(*args.Date)
	name := fmt.Sprintf("stats/totals/%d/%s/ossec-totals-%02d.log", day.Year(), day.Month().String()[:3], day.Day())
	r := newStatsResult("", "node")
	return a.runIfPermitted(c, "read", r, func() error {
		data, err := readFile(a.path(name), maxTotalsBytes)
		if err != nil {
			return errcode.Wrap(errcode.StatsAbsent, a.path(name), err)
		}
		hours, err := readTotals(data)
		if err != nil {
			return errcode.Wrap(errcode.StatsDamaged, nil, err)
		}
		for _, hour := range hours {
			if err := r.Add(hour); err != nil {
				return err
			}
		}
		return nil
	})
}

// readTotals parses one day's totals. Each hour consists of any number of
// HOUR-RULE-LEVEL-TIMES lines and a closing HOUR--ALERTS--EVENTS--FILES--FIREWALL line.
// Other lines are ignored.
func readTotals(data []byte) (hours []hourTotals, err error) {
	alerts := []alertCount{}
	for line := range bytes.Lines(data) {
		text := strings.TrimSpace(string(line))
		if strings.Contains(text, "--") {
			n, err := parseNumbers(strings.Split(text, "--"), 5)
			if err != nil {
				return nil, err
			}
			hours = append(hours, hourTotals{n[0], alerts, n[1], n[2], n[3], n[4]})
			alerts = []alertCount{}
			continue
		}
		if parts := strings.Split(text, "-"); len(parts) == 4 {
			n, err := parseNumbers(parts, 4)
			if err != nil {
				return nil, err
			}
			alerts = append(alerts, alertCount{n[1], n[2], n[3]})
		}
	}
	return hours, nil
}

func parseNumbers(parts []string, want int) ([]int64, error) {
	if len(parts) != want {
		return nil, fmt.Errorf("%d numbers in a line, want %d", len(parts), want)
	}
	list := make([]int64, want)
	for i, part := range parts {
		n, err := strconv.ParseInt(strings.TrimSpace(part), 10, 64)
		if err != nil {
			return nil, fmt.Errorf("%.40q is not a number", part)
		}
		list[i] = n
	}
	return list, nil
}

// averages holds the average number of events for each hour of the day, and the number
// of days that the averages cover.
type averages struct {
	Hours []int64 `json:"averages"`
	Days  int64   `json:"interactions"`
}

func (a *API) hourly(_ context.Context, c *dapi.Call, _ noArgs) (result.Result, error) {
	r := newStatsResult("per hour ", "node")
	return a.runIfPermitted(c, "read", r, func() error {
		hours, days, err := a.readAverages(hourlyDir)
		if err != nil {
			return err
		}
		return r.Add(averages{hours, days})
	})
}

// dayAverages holds the average number of events for each hour of one weekday, and the
// number of weeks that the averages cover.
type dayAverages struct {
	Hours []int64 `json:"hours"`
	Weeks int64   `json:"interactions"`
}

func (a *API) weekly(_ context.Context, c *dapi.Call, _ noArgs) (result.Result, error) {
	r := newStatsResult("per week ", "node")
	return a.runIfPermitted(c, "read", r, func() error {
		for day := time.Sunday; day <= time.Saturday; day++ {
			hours, weeks, err := a.readAverages(weeklyDir + "/" + strconv.Itoa(int(day)))
			if err != nil {
				return err
			}
			if err := r.Add(map[string]dayAverages{day.String()[:3]: {hours, weeks}}); err != nil {
				return err
			}
		}
		return nil
	})
}

// readAverages reads the hourly averages from the files named "0" to "23" in dir, and
// the number of samples from the file named "24". A missing file counts as 0.
func (a *API) readAverages(dir string) (hours []int64, times int64, err error) {
	hours = make([]int64, 24)
	for i := range 25 {
		n, err := a.readCount(dir + "/" + strconv.Itoa(i))
		if err != nil {
			return nil, 0, err
		}
		if i < 24 {
			hours[i] = n
		} else {
			times = n
		}
	}
	return hours, times, nil
}

func (a *API) readCount(name string) (int64, error) {
	data, err := readFile(a.path(name), maxCountBytes)
	if errors.Is(err, fs.ErrNotExist) {
		return 0, nil
	}
	var n int64
	if err == nil {
		n, err = strconv.ParseInt(string(bytes.TrimSpace(data)), 10, 64)
	}
	if err != nil {
		return 0, errcode.Wrap(errcode.StatsDamaged, nil, err)
	}
	return n, nil
}

type stateArgs struct {
	File string `json:"filename" required:"true"`
}

// stateFiles are the only files that daemonState reads. Wazuh, in contrast, reads any
// file that the request names.
var stateFiles = []string{"wazuh-analysisd.state", "wazuh-remoted.state"}

// daemonState implements deprecated_get_daemons_stats: it returns the counters in a
// daemon's state file.
func (a *API) daemonState(_ context.Context, c *dapi.Call, args stateArgs) (result.Result, error) {
	r := newStatsResult("", "node")
	return a.runIfPermitted(c, "read", r, func() error {
		for _, name := range stateFiles {
			if strings.HasPrefix(args.File, "/") && strings.HasSuffix(args.File, "/"+layout.RunDir+"/"+name) {
				return a.addState(r, args.File, layout.RunDir+"/"+name)
			}
		}
		return errcode.New(errcode.StatsAbsent, args.File)
	})
}

func (a *API) addState(r *result.Affected, asked, name string) error {
	data, err := readFile(a.path(name), maxStateBytes)
	if err != nil {
		return errcode.Wrap(errcode.StatsAbsent, asked, err)
	}
	item, err := readState(data)
	if err != nil {
		return &errcode.Error{Code: errcode.InvalidFileType, Class: errcode.ClassInternal, Extra: "a value is not a number", Err: err}
	}
	return r.Add(item)
}

// readState parses lines of the form NAME='NUMBER'. It skips comments and lines that
// are not assignments.
func readState(data []byte) (item result.Object, err error) {
	item = result.Object{}
	for line := range bytes.Lines(data) {
		name, value, found := strings.Cut(strings.TrimSpace(string(line)), "=")
		if !found || name == "" || strings.ContainsAny(name, " \t#'\"") {
			continue
		}
		quoted := len(value) >= 2 && (value[0] == '\'' || value[0] == '"') && value[len(value)-1] == value[0]
		if !quoted {
			return nil, fmt.Errorf("value of %.40q is not in quotes", name)
		}
		n, err := withPoint(value[1 : len(value)-1])
		if err != nil {
			return nil, err
		}
		if err := item.Set(name, n); err != nil {
			return nil, err
		}
	}
	return item, nil
}

// withPoint formats a number so that it always has a decimal point, because Wazuh shows
// counters that way. Large integers don't lose precision.
func withPoint(number string) (json.RawMessage, error) {
	if n, err := strconv.ParseUint(number, 10, 64); err == nil {
		return fmt.Appendf(nil, "%d.0", n), nil
	}
	f, err := strconv.ParseFloat(number, 64)
	if err != nil {
		return nil, err
	}
	text, err := json.Marshal(f)
	if err == nil && !bytes.ContainsAny(text, ".eE") {
		text = append(text, ".0"...)
	}
	return text, err
}
