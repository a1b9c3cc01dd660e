package service

import (
	"testudo/internal/installation/config"
)

// section returns the getconfig reply for a section, or nil if the section is unknown.
func (s *Service) section(name string) any {
	a := s.settings.Load()
	switch name {
	case "global":
		return map[string]any{name: newGlobalSection(a)}
	case "alerts":
		return map[string]any{name: struct {
			Email int `json:"email_alert_level"`
			Log   int `json:"log_alert_level"`
		}{a.EmailAlertLevel, a.LogAlertLevel}}
	case "rule_test":
		return map[string]any{name: struct {
			Enabled  string `json:"enabled"`
			Threads  int    `json:"threads,omitempty"`
			Sessions int    `json:"max_sessions,omitempty"`
			Timeout  int    `json:"session_timeout,omitempty"`
		}{yesNo(a.RuleTest.Enabled), a.RuleTest.Threads, a.RuleTest.MaxSessions, int(a.RuleTest.SessionTimeout.Seconds())}}
	case "labels":
		return map[string]any{name: labelsSection(a)}
	case "internal":
		return map[string]any{name: map[string]any{"analysisd": newInternalSection(&a.Options)}}
	case "command":
		return map[string]any{name: commandsSection(s.responseSettings())}
	case "active_response":
		return map[string]any{"active-response": responsesSection(s.responseSettings())}
	case "decoders":
		return map[string]any{name: s.rules.Load().Decoders.Config()}
	case "rules":
		rules := s.rules.Load()
		return map[string]any{name: rules.Rules.Config(rules.Decoders.Numbers())}
	}
	return nil
}

func yesNo(yes bool) string {
	if yes {
		return "yes"
	}
	return "no"
}

type globalSection struct {
	EmailNotification string   `json:"email_notification"`
	LogAll            string   `json:"logall"`
	LogAllJSON        string   `json:"logall_json"`
	IntegrityChecking int      `json:"integrity_checking"`
	RootkitDetection  int      `json:"rootkit_detection"`
	HostInformation   int      `json:"host_information"`
	Prelude           string   `json:"prelude_output"`
	ZeroMQ            string   `json:"zeromq_output"`
	JSONOutput        string   `json:"jsonout_output"`
	AlertsLog         string   `json:"alerts_log"`
	Stats             int      `json:"stats"`
	MemorySize        int      `json:"memory_size"`
	WhiteList         []string `json:"white_list,omitempty"`
	CustomAlertOutput string   `json:"custom_alert_output,omitempty"`
	RotateInterval    int      `json:"rotate_interval"`
	MaxOutputSize     int64    `json:"max_output_size"`
	EPS               struct {
		Maximum   int `json:"maximum"`
		Timeframe int `json:"timeframe"`
	} `json:"eps"`
}

func newGlobalSection(a *config.Analysis) *globalSection {
	g := &globalSection{
		EmailNotification: yesNo(a.Reported.EmailNotification), LogAll: yesNo(a.TextArchives), LogAllJSON: yesNo(a.JSONArchives),
		IntegrityChecking: a.Reported.IntegrityChecking, RootkitDetection: a.Reported.RootkitDetection,
		HostInformation: a.Reported.HostInformation, Prelude: yesNo(a.Reported.PreludeOutput), ZeroMQ: yesNo(a.Reported.ZeroMQOutput),
		JSONOutput: yesNo(a.JSONAlerts), AlertsLog: yesNo(a.TextAlerts), Stats: a.StatsLevel, MemorySize: a.MemorySize,
		WhiteList: a.WhiteList, CustomAlertOutput: a.CustomAlertOutput,
		RotateInterval: int(a.RotateInterval.Seconds()), MaxOutputSize: int64(a.MaxOutputSize),
	}
	g.EPS.Maximum, g.EPS.Timeframe = a.EPS.Maximum, a.EPS.Timeframe
	return g
}

type internalSection struct {
	Debug            int `json:"debug"`
	DefaultTimeframe int `json:"default_timeframe"`
	StatsMaxDiff     int `json:"stats_maxdiff"`
	StatsMinDiff     int `json:"stats_mindiff"`
	StatsPercentDiff int `json:"stats_percent_diff"`
	FTSListSize      int `json:"fts_list_size"`
	FTSMinSize       int `json:"fts_min_size_for_str"`
	LogFirewall      int `json:"log_fw"`
	DecoderOrderSize int `json:"decoder_order_size"`
	LabelCacheAge    int `json:"label_cache_maxage"`
	ShowHiddenLabels int `json:"show_hidden_labels"`
	OpenFiles        int `json:"rlimit_nofile"`
	MinRotate        int `json:"min_rotate_interval"`
}

func newInternalSection(o *config.AnalysisOptions) internalSection {
	number := func(on bool) int {
		if on {
			return 1
		}
		return 0
	}
	return internalSection{
		o.Debug, o.DefaultTimeframe, o.StatsMaxDiff, o.StatsMinDiff, o.StatsPercentDiff, o.FTSListSize, o.FTSMinSize,
		number(o.LogFirewall), o.DecoderOrderSize, int(o.LabelCacheAge.Seconds()), number(o.ShowHiddenLabels),
		o.OpenFiles, int(o.MinRotate.Seconds()),
	}
}

func labelsSection(a *config.Analysis) any {
	type label struct {
		Value  string `json:"value"`
		Key    string `json:"key"`
		Hidden string `json:"hidden"`
	}
	labels := make([]label, 0, len(a.Labels))
	for _, l := range a.Labels {
		labels = append(labels, label{l.Value, l.Key, yesNo(l.Hidden)})
	}
	return labels
}

func commandsSection(a *config.Analysis) any {
	type command struct {
		Name           string `json:"name"`
		Executable     string `json:"executable"`
		TimeoutAllowed int    `json:"timeout_allowed"`
	}
	commands := make([]command, 0, len(a.Commands))
	for _, c := range a.Commands {
		allowed := 0
		if c.TimeoutAllowed {
			allowed = 1
		}
		commands = append(commands, command{c.Name, c.Executable, allowed})
	}
	return commands
}

// responseLocations maps each <location> of an active response to the name shown in the
// "getconfig" reply.
var responseLocations = map[string]string{
	"local": "REMOTE_AGENT", "defined-agent": "SPECIFIC_AGENT", "defined-group": "SPECIFIC_GROUP", "all": "ALL_AGENTS", "server": "AS_ONLY",
}

func responsesSection(a *config.Analysis) any {
	type response struct {
		Command    string `json:"command"`
		AgentID    string `json:"agent_id,omitempty"`
		AgentGroup string `json:"agent_group,omitempty"`
		RulesID    string `json:"rules_id,omitempty"`
		RulesGroup string `json:"rules_group,omitempty"`
		Timeout    int    `json:"timeout"`
		Level      int    `json:"level"`
		Location   string `json:"location"`
	}
	responses := make([]response, 0, len(a.Responses))
	for _, r := range a.Responses {
		responses = append(responses, response{r.Command, r.AgentID, r.AgentGroup, r.RulesID, r.RulesGroup, r.Timeout, r.Level, responseLocations[r.Locations[0]]})
	}
	return responses
}
