package localfile

import (
	"strconv"
	"strings"
	"time"

	"testudo/internal/analysis/notify/forward"
	"testudo/internal/installation/config"
	"testudo/internal/platform/jsontext"
	"testudo/internal/platform/sorted"
)

type members = map[string]any

// Answer returns the reply of wazuh-logcollector to a request at its socket.
func (c *Collector) Answer(request string) []byte {
	if request != "getstate" {
		return forward.Sections(c.configSection).Answer(request)
	}
	text, _ := jsontext.Marshal(members{"error": 0, "remaining": false, "json_updated": false, "data": c.state(time.Now())})
	return text
}

func (c *Collector) configSection(name string) *jsontext.Object {
	answer := new(jsontext.Object)
	switch name {
	case "localfile":
		list := make([]members, len(c.sections))
		for i, s := range c.sections {
			list[i] = describe(s.LocalFile)
		}
		answer.Add(name, list)
	case "socket": // empty answer: a node sends logs only to its own analysis, not to other sockets
	case "internal":
		// Clients expect all of wazuh-logcollector's options, so report 0 for those that
		// Testudo doesn't have.
		answer.Add(name, members{"logcollector": members{
			"max_files": maxFiles, "rlimit_nofile": c.o.MaxOpen, "state_interval": intervalTime.Seconds(), "input_threads": 1,
			"remote_commands": 0, "loop_timeout": 0, "open_attempts": 0, "vcheck_files": 0, "max_lines": 0, "sock_fail_time": 0, "debug": 0,
			"sample_log_length": 0, "queue_size": 0, "force_reload": 0, "reload_interval": 0, "reload_delay": 0, "exclude_files_interval": 0,
		}})
	default:
		return nil
	}
	return answer
}

// describe returns a <localfile> section as wazuh-logcollector shows it in its getconfig
// reply.
func describe(f *config.LocalFile) members {
	yesNo := map[bool]string{true: "yes", false: "no"}
	m := members{"logformat": f.Format, "target": []string{"agent"}}
	set := func(name string, isSet bool, value any) {
		if isSet {
			m[name] = value
		}
	}
	labels := members{}
	for _, label := range f.Labels {
		labels[label.Key] = label.Value
	}
	set("logformat", f.Lines > 0, f.Format+": "+strconv.Itoa(f.Lines))
	set("file", !f.IsCommand(), f.Location)
	set("only-future-events", !f.IsCommand(), yesNo[!f.ReadsPast])
	set("max-size", f.MaxSize > 0, strconv.FormatInt(f.MaxSize, 10))
	set("ignore_binaries", f.Format != config.FormatJournal, yesNo[f.IgnoreBinaries])
	set("command", f.IsCommand(), f.Command)
	set("alias", f.IsCommand(), f.Location)
	set("frequency", f.IsCommand(), f.Frequency.Seconds())
	set("age", f.Age > 0, strconv.Itoa(int(f.Age.Seconds()))+"s")
	set("exclude", len(f.Exclude) > 0, strings.Join(f.Exclude, ", "))
	set("out_format", f.OutFormat != "", []members{{"target": "all", "format": f.OutFormat}})
	set("labels", len(labels) > 0, labels)
	set("ignore", len(f.Ignore) > 0, f.Ignore)
	set("restrict", len(f.Restrict) > 0, f.Restrict)
	set("filters", len(f.Filters) > 0, []any{f.Filters})
	set("filters_disabled", len(f.Filters) > 0, false)
	set("multiline_regex", f.Format == config.FormatRegex,
		members{"match": f.Multiline.Match, "replace": f.Multiline.Replace, "regex": f.Multiline.Pattern, "timeout": f.Multiline.Timeout.Seconds()})
	return m
}

// intervalTime is the period that the per-interval statistics cover.
const intervalTime = time.Minute

type counts struct{ events, bytes, drops int64 }

func (o *outlet) counts() counts { return counts{o.events.Load(), o.bytes.Load(), o.drops.Load()} }

// endInterval starts a new interval of the statistics if one is due.
func (c *Collector) endInterval(now time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if now.Sub(c.interval) >= intervalTime {
		c.interval = now
		for _, o := range c.outlets {
			o.earlier = o.counts()
		}
	}
}

// state returns the statistics since the start, and those of the current interval.
func (c *Collector) state(now time.Time) members {
	c.mu.Lock()
	defer c.mu.Unlock()
	period := func(start time.Time, base func(*outlet) counts) members {
		files := make([]members, 0, len(c.outlets))
		for _, location := range sorted.Keys(c.outlets) {
			n, from := c.outlets[location].counts(), base(c.outlets[location])
			files = append(files, members{"location": location, "events": n.events - from.events, "bytes": n.bytes - from.bytes,
				"targets": []members{{"name": "agent", "drops": n.drops - from.drops}}})
		}
		return members{"start": start.Format(time.DateTime), "end": now.Format(time.DateTime), "files": files}
	}
	return members{
		"global":   period(c.started, func(*outlet) counts { return counts{} }),
		"interval": period(c.interval, func(o *outlet) counts { return o.earlier }),
	}
}
