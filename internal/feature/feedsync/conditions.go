package feedsync

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"testudo/internal/agents/vulnerability/feed"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/status"
)

// feedMissing means that scanning is on, but a feed that agents need has never arrived, or is
// damaged or removed (docs/reference/vulnerabilities.md#downloads).
var feedMissing = status.Declaration{
	Name:     "feed-missing:",
	Subject:  "FEED",
	Severity: status.Warning,
	Title:    "A feed of vulnerabilities is missing",
}

// feedOld means that the latest record of a feed which agents need is older than
// vulnerabilities.max_age (docs/reference/vulnerabilities.md#old-feeds).
var feedOld = status.Declaration{
	Name:     "feed-old:",
	Subject:  "FEED",
	Severity: status.Warning,
	Title:    "A feed of vulnerabilities is old",
}

// downloadFails means that the last download of a feed has failed, or was refused
// (docs/reference/vulnerabilities.md#downloads).
var downloadFails = status.Declaration{
	Name:     "feed-download-fails:",
	Subject:  "FEED",
	Severity: status.Warning,
	Title:    "A feed of vulnerabilities can't be downloaded",
}

// feedHeldBack means that a release which agents run, or one of its months or streams, keeps its last
// good records (docs/reference/vulnerabilities.md#bad-feeds).
var feedHeldBack = status.Declaration{
	Name:     "feed-held-back:",
	Subject:  "FEED",
	Severity: status.Warning,
	Title:    "A feed of vulnerabilities keeps its last good records",
}

// oldest returns the file that gives a feed's age: the oldest used one, or else the newest. A dropped
// release has a condition of its own.
func (n needs) oldest(v *view, o origin) (name feed.Name, found bool) {
	files := o.own(v.present).filter(func(name feed.Name, _ Edition) bool {
		info, _ := v.feeds.Info(name)
		return !info.IsDropped()
	})
	byDate := func(a, b feed.Name) int { return v.present[a].Published.Compare(v.present[b].Published) }
	if used := n.used(files); len(used) > 0 {
		return slices.MinFunc(used.names(), byDate), true
	}
	if len(files) > 0 {
		return slices.MaxFunc(files.names(), byDate), true
	}
	return "", false
}

// conditions returns at most one condition for each origin, and one for each held-back file that a
// failed download doesn't explain.
func conditions(v *view, n needs, downloads []Download) (list status.Conditions) {
	for _, o := range n.origins(&v.settings.URLs) {
		failure, remedy := explainDownload(downloads, o)
		var holds string
		for _, name := range n.of(o) {
			switch info, _ := v.feeds.Info(name); {
			case len(info.Held) == 0:
			case info.IsDropped():
				list = append(list, feedHeldBack.For(string(name)).With(describeHolds(info), droppedRemedy))
			case failure == "":
				list = append(list, feedHeldBack.For(string(name)).With(describeHolds(info), remedy))
			default:
				holds += " " + describeHolds(info)
			}
		}
		if d, detail := n.judge(v, o, failure != ""); detail != "" {
			list = append(list, d.For(o.subject()).With(detail+holds+failure, remedy))
		}
	}
	return list
}

const droppedRemedy = "Its publisher seems to have ended this release. Upgrade the agents that run it; " +
	"'testudo vulnerabilities agents' names their systems."

func describeHolds(info feed.Info) string {
	return fmt.Sprintf("The feed %s is held back. %s", info.Name, strings.Join(info.HoldNotes(time.Now()), " "))
}

// judge returns the worst problem of an origin's feed. The detail is empty if there is none.
func (n needs) judge(v *view, o origin, hasFailed bool) (d status.Declaration, detail string) {
	name, found := n.oldest(v, o)
	published := v.present[name].Published
	isOld := found && IsOld(o.kind, published, v.settings.MaxAge)
	missing := n.missingOf(v, o)
	switch {
	case o.kind == feed.Exploited && !found:
		return feedMissing, "The feed kev is missing, so no finding is marked as known exploited."
	case len(missing) > 0:
		return feedMissing, fmt.Sprintf("The feed %s is missing or damaged, so its agents aren't scanned.", strings.Join(missing, ", "))
	case o.kind == feed.Exploited && isOld:
		return feedOld, fmt.Sprintf("The feed kev is from %s, so CVEs that were listed later aren't marked as known exploited.",
			day(published))
	case isOld:
		return feedOld, fmt.Sprintf("The feed %s is from %s, so the findings lack everything later.", name, day(published))
	case hasFailed && found:
		return downloadFails, fmt.Sprintf("The feed %s of %s stays in use.", o.subject(), day(published))
	case hasFailed:
		return downloadFails, fmt.Sprintf("The feed %s stays in use.", o.subject())
	}
	return status.Declaration{}, ""
}

// explainDownload says how to get a current feed. If its last download has failed, it also returns a
// sentence about that, which starts with a space.
func explainDownload(downloads []Download, o origin) (failure, remedy string) {
	i := slices.IndexFunc(downloads, func(d Download) bool { return d.Subject() == o.subject() })
	if i < 0 {
		return "", "Import a current one with 'testudo vulnerabilities import FILE', or turn downloads on; see docs/reference/vulnerabilities.md#feeds."
	}
	switch d := downloads[i]; {
	case d.Error != "":
		failure = " The last download has failed: " + d.Error + "."
		remedy = "Check that this node can get the whole feed from " + d.Server + ", and run 'testudo vulnerabilities update'. " +
			"Without a network, set vulnerabilities.download to false in " + layout.Settings + ", and use 'testudo vulnerabilities import FILE'."
	case d.Next.IsZero():
		remedy = "Wait for its download; 'testudo vulnerabilities feeds' shows the state."
	default:
		remedy = "The server " + d.Server + " had nothing newer. Check that it is kept current, and that the release is still supported."
	}
	return failure, remedy
}
