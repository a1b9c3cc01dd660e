package daily

import (
	"strconv"
	"strings"

	"testudo/internal/installation/config"
	"testudo/internal/platform/jsontext"
)

// ConfigSection returns a section of the active configuration as wazuh-monitord reports it
// to the API, or nil if there is no such section.
func ConfigSection(c *config.Config, section string) *jsontext.Object {
	answer, o := new(jsontext.Object), new(jsontext.Object)
	number := map[bool]int{true: 1}
	switch section {
	case "internal":
		o.Add("day_wait", int(c.Daily.DayWait.Seconds()))
		o.Add("compress", number[c.Daily.Compress])
		o.Add("sign", number[c.Daily.Sign])
		o.Add("monitor_agents", number[c.Monitor.Report && c.Cluster.Role != config.Worker])
		o.Add("keep_log_days", c.Daily.KeepLogDays)
		o.Add("rotate_log", number[c.Daily.Rotate])
		o.Add("size_rotate", int64(c.Daily.RotateMiB)<<20)
		o.Add("daily_rotations", c.Daily.DailyRotations)
		o.Add("delete_old_agents", c.Monitor.DeleteOld)
		answer.Add("monitord", o)
	case "global":
		o.Add("agents_disconnection_time", int(c.Agents.DisconnectionTime.Seconds()))
		o.Add("agents_disconnection_alert_time", int(c.Agents.DisconnectionAlertTime.Seconds()))
		answer.Add("monitord", o)
	case "reports":
		list := make([]*jsontext.Object, len(c.Reports.List))
		for i := range list {
			list[i] = reportSection(&c.Reports.List[i])
		}
		if len(list) > 0 {
			answer.Add("reports", list)
		}
	default:
		return nil
	}
	return answer
}

func reportSection(r *config.Report) *jsontext.Object {
	ids, level := make([]string, len(r.RuleIDs)), ""
	for i, id := range r.RuleIDs {
		ids[i] = strconv.Itoa(id)
	}
	if r.Level > 0 {
		level = strconv.Itoa(r.Level)
	}
	o := new(jsontext.Object)
	for _, member := range [][2]string{
		{"title", r.Title}, {"group", r.Group}, {"rule", strings.Join(ids, ",")}, {"level", level}, {"srcip", r.SrcIP}, {"user", r.User},
		{"showlogs", map[bool]string{false: "no", true: "yes"}[r.ShowLogs]},
	} {
		if member[1] != "" {
			o.Add(member[0], member[1])
		}
	}
	o.Add("email_to", r.To)
	return o
}
