package feedsync

import (
	"cmp"
	"slices"
	"time"

	"testudo/internal/agents/vulnerability/feed"
	"testudo/internal/cluster/exchange/fanout"
	"testudo/internal/platform/status"
)

// Status describes one node's feeds. It is the key "vulnerability_feeds" of /status.
type Status struct {
	IsScanning bool   `json:"scanning"`
	WhyOff     string `json:"why_off,omitempty"`
	Feeds      []Feed `json:"feeds"`
}

// IsLeftToWazuh reports whether scanning is off because Wazuh's scanner runs.
func (s Status) IsLeftToWazuh() bool { return s.WhyOff == offByWazuh }

// Feed describes an installed file.
type Feed struct {
	Name feed.Name `json:"name"`
	Edition
	AgeSeconds int64       `json:"age_seconds"`
	IsOld      bool        `json:"old"`
	IsEnded    bool        `json:"ended,omitempty"`
	Lacks      []string    `json:"lacks,omitempty"` // also a sentence for each of Held
	Held       []feed.Hold `json:"held,omitempty"`
}

// Report describes the feeds of a cluster.
type Report struct {
	Status
	Lost      []feed.Name `json:"lost,omitempty"`    // damaged or deleted files
	Missing   []string    `json:"missing,omitempty"` // kinds and releases that agents need
	Downloads []Download  `json:"downloads,omitempty"`
	Nodes     []Straggler `json:"nodes,omitempty"`
	Note      string      `json:"note,omitempty"`     // why the report covers only one node
	Outdated  []string    `json:"outdated,omitempty"` // a sentence for each worker that differs until its upgrade

	MissingNodes []fanout.Gap `json:"missing_nodes,omitempty"` // the same nodes as Nodes
}

// Download is the state of the downloads of one feed.
type Download struct {
	Kind      feed.Kind `json:"kind"`
	Release   feed.Name `json:"release,omitempty"` // empty if the download has all releases
	Server    string    `json:"server"`
	Succeeded time.Time `json:"succeeded,omitzero"`
	Next      time.Time `json:"next,omitzero"`
	IsPending bool      `json:"pending,omitempty"` // an attempt that a new release or an operator has asked for hasn't ended
	Error     string    `json:"error,omitempty"`
}

// Subject returns the name of the download's release, or else of its kind.
func (d Download) Subject() string { return cmp.Or(string(d.Release), string(d.Kind)) }

// Straggler is a node that isn't known to have the master's feeds.
type Straggler struct {
	Name      string `json:"name"`
	Reason    string `json:"reason"`
	IsPending bool   `json:"pending,omitempty"` // files are on their way
}

// Gaps returns the nodes that aren't known to have the feeds.
func (r *Report) Gaps() []fanout.Gap {
	gaps := r.MissingNodes
	for _, n := range r.Nodes {
		gaps = fanout.WithFailure(gaps, n.Name, n.Reason)
	}
	return gaps
}

// IsDownloading reports whether a download is pending.
func (r *Report) IsDownloading() bool {
	return slices.ContainsFunc(r.Downloads, func(d Download) bool { return d.IsPending })
}

// IsSpreading reports whether files are on their way to a node.
func (r *Report) IsSpreading() bool {
	return slices.ContainsFunc(r.Nodes, func(n Straggler) bool { return n.IsPending })
}

// Status returns the state of this node. While scanning is off, it may list no feeds.
func (s *Store) Status() Status { return s.view().status() }

func (v *view) status() Status {
	s := Status{IsScanning: v.whyOff == "", WhyOff: v.whyOff, Feeds: []Feed{}}
	for _, info := range v.feeds.Infos() {
		s.Feeds = append(s.Feeds, Feed{
			Name:       info.Name,
			Edition:    v.present[info.Name],
			IsEnded:    info.IsEnded,
			Lacks:      info.Notes(time.Now()),
			Held:       info.Held,
			AgeSeconds: max(int64(time.Since(info.Published).Seconds()), 0),
			IsOld:      IsOld(info.Kind, info.Published, v.settings.MaxAge),
		})
	}
	return s
}

// patchCycle is the longest time between two of Microsoft's monthly updates, or two of Amazon's releases.
const patchCycle = 35 * 24 * time.Hour

// IsOld reports whether a feed deserves a warning, by the setting vulnerabilities.max_age.
func IsOld(kind feed.Kind, published time.Time, maxAge time.Duration) bool {
	if kind == feed.Windows || kind == feed.Amazon {
		published = published.Add(patchCycle)
	}
	return time.Since(published) > maxAge
}

// Measure adds the metrics.
func (s Status) Measure(m status.Samples) {
	if !s.IsScanning {
		return
	}
	for _, f := range s.Feeds {
		m.Gauge("vulnerability_feed_age_seconds", "Age of the latest record in a feed of vulnerabilities.",
			float64(f.AgeSeconds), "feed", string(f.Name))
	}
}
