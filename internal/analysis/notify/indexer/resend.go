package indexer

import (
	"context"
	"fmt"
	"net/http"
	"strconv"
	"time"

	"testudo/internal/platform/lazyregexp"
	"testudo/internal/platform/opensearch"
)

// FindCopies looks for signs that the indexer holds records of a time in other indices or
// under other ids, so that sending them again would add them twice. It returns the first
// sign with its remedy, or "". kind is "alerts" or "archives". A check that the indexer
// forbids only causes a warning.
func FindCopies(ctx context.Context, o Options, kind string, since, until time.Time) (string, error) {
	client := opensearch.New(opensearch.Options(o.Settings.Client))
	defer client.Close()
	pattern := "wazuh-" + kind + "-4.x-*"

	var listed struct{ Indices []struct{ Name string } }
	if err := client.Do(ctx, http.MethodGet, "/_resolve/index/"+pattern, nil, &listed); isDenied(err) {
		o.Log.Warn("Can't list the indices; if indexer.period has changed, earlier "+kind+" are added twice.", "error", err)
	} else if err != nil {
		return "", fmt.Errorf("list the indices: %w", err)
	}
	for _, index := range listed.Indices {
		if period, from, to := coverage(index.Name); period != "" && period != o.Settings.Period && from.Before(until) && to.After(since) {
			return fmt.Sprintf("the index %.255q covers a %s of that time, but indexer.period is %s; set it back, delete the indices of that period, or choose another time",
				index.Name, period, o.Settings.Period), nil
		}
	}

	// Filebeat ran before the node began to send, so its documents are the oldest.
	type members = map[string]any
	query := members{
		"size": 100, "_source": false, "sort": members{"timestamp": members{"unmapped_type": "date"}},
		"query": members{"range": members{"timestamp": members{"gte": since.UnixMilli(), "lt": until.UnixMilli(), "format": "epoch_millis"}}},
	}
	var found struct {
		Hits struct {
			Hits []struct {
				Index string `json:"_index"`
				ID    string `json:"_id"`
			}
		}
	}
	// The pattern for the dashboard's sample data comes last, to exclude it.
	if err := client.Do(ctx, http.MethodPost, "/"+pattern+",-wazuh-"+kind+"-4.x-sample-*/_search", query, &found); isDenied(err) {
		o.Log.Warn("Can't search the indices; "+kind+" that Filebeat has sent are added twice.", "error", err)
	} else if err != nil {
		return "", fmt.Errorf("search the indices: %w", err)
	}
	for _, hit := range found.Hits.Hits {
		if len(hit.ID) != len(entry{}.id) {
			return fmt.Sprintf("the index %.255q has %s of that time from another sender, such as Filebeat; delete that sender's indices, or choose a later time",
				hit.Index, kind), nil
		}
	}
	return "", nil
}

var indexDate = lazyregexp.New(`-(\d{4})\.(w?)(\d\d)(?:\.(\d\d))?$`)

// coverage reverses indexName: it returns an index's period, and the time that it covers.
// The period is "" if the name doesn't end in a date.
func coverage(index string) (period string, from, to time.Time) {
	parts := indexDate.FindStringSubmatch(index)
	if parts == nil {
		return "", from, to
	}
	year, _ := strconv.Atoi(parts[1])
	number, _ := strconv.Atoi(parts[3])
	if parts[2] == "w" {
		from = time.Date(year, time.January, 4, 0, 0, 0, 0, time.UTC) // always in week 1
		from = from.AddDate(0, 0, 7*(number-1)-(int(from.Weekday())+6)%7)
		return "week", from, from.AddDate(0, 0, 7)
	}
	from = time.Date(year, time.Month(number), 1, 0, 0, 0, 0, time.UTC)
	if day, err := strconv.Atoi(parts[4]); err == nil {
		return "day", from.AddDate(0, 0, day-1), from.AddDate(0, 0, day)
	}
	return "month", from, from.AddDate(0, 1, 0)
}
