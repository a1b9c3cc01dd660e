package integration

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"slices"
	"strings"
	"time"

	"testudo/internal/analysis/notify/forward"
)

// This file sends batches to Splunk's HTTP Event Collector, and follows its acknowledgements
// (docs/reference/notifications.md#splunk).

const (
	collectorPath = "/services/collector"

	// maxSplunkBytes is the smallest default of the collector's max_content_length.
	maxSplunkBytes = 1_000_000

	// New alerts wait while this much is unacknowledged. The answer about all requests must fit
	// into maxReply.
	maxUnackedBytes    = 32 << 20
	maxUnackedRequests = 2000

	ackTime = 5 * time.Minute // after this, an unacknowledged request counts as lost
)

// eventCodes are the collector's errors about one event; it has taken the events before that one.
// "Incorrect index" (7) isn't among them: for the first event it reports the number 1.
var eventCodes = []int{6, 12, 13, 15}

// collectorReply is the body of the collector's answers.
type collectorReply struct {
	Code    int             `json:"code"`
	Invalid int             `json:"invalid-event-number"` // counts from 0
	AckID   *uint64         `json:"ackId"`                // nil unless the token has acknowledgements
	Acks    map[uint64]bool `json:"acks"`
}

// parseCollectorReply returns the zero value for another text, such as a proxy's.
func parseCollectorReply(r *reply) (parsed collectorReply) {
	if json.Unmarshal([]byte(r.text), &parsed) != nil {
		return collectorReply{}
	}
	return parsed
}

// unackedRequest is a request that the collector has accepted, but not yet reported as indexed.
type unackedRequest struct {
	body       []byte
	alerts     int
	id         uint64
	sentAt     time.Time
	isVoid     bool // the collector has given the id again, as after its restart
	isRepeated bool
}

// sendBatch implements forward.Destination.SendBatch.
func (i *integration) sendBatch(ctx context.Context, alerts []*forward.Alert) (accepted int, err error) {
	if !i.hasRoomForUnacked() {
		cause := errors.New("the collector hasn't acknowledged the earlier alerts")
		return 0, forward.WithRemedy(forward.Unavailable(cause, 0),
			"Check Splunk's indexers, and that a load balancer sends all of this node's requests to one collector.")
	}
	body, count, err := i.encodeBatch(alerts)
	if count == 0 {
		return 0, err
	}
	r, err := i.request(ctx, i.webhook.url, body)
	answer := parseCollectorReply(r)
	if err != nil {
		isAboutEvent := r.code == http.StatusBadRequest && slices.Contains(eventCodes, answer.Code)
		if isAboutEvent && answer.Invalid > 0 && answer.Invalid < count {
			return answer.Invalid, err
		}
		return 0, err
	}
	i.expectAck(answer, &unackedRequest{body: body, alerts: count})
	return count, nil
}

// encodeBatch returns a body with the first alerts, and their number. It stops at the collector's
// limit, or at an error.
func (i *integration) encodeBatch(alerts []*forward.Alert) (body []byte, count int, err error) {
	events := make([][]byte, 0, len(alerts))
	size := 0
	for _, a := range alerts {
		var event []byte
		event, err = i.encode(a)
		size += len(event) + len("\n")
		if err != nil || size > maxSplunkBytes && len(events) > 0 {
			break
		}
		events = append(events, event)
	}
	return bytes.Join(events, []byte("\n")), len(events), err
}

func (i *integration) hasRoomForUnacked() bool {
	size := 0
	for _, u := range i.unacked {
		size += len(u.body)
	}
	return size < maxUnackedBytes && len(i.unacked) < maxUnackedRequests
}

// expectAck keeps an accepted request, if the answer promises an acknowledgement.
func (i *integration) expectAck(answer collectorReply, request *unackedRequest) {
	if answer.AckID == nil {
		return
	}
	request.id = *answer.AckID
	request.sentAt = time.Now()
	for _, u := range i.unacked {
		u.isVoid = u.isVoid || u.id == request.id
	}
	i.unacked = append(i.unacked, request)
}

// pollAcks implements forward.Destination.PollAcks. Asking also frees the channel, which holds only
// a limited number of acknowledgements.
func (i *integration) pollAcks(ctx context.Context) (acks forward.Acks, err error) {
	if len(i.unacked) == 0 {
		return acks, nil
	}
	err = i.dropAcked(ctx)
	if err == nil {
		acks.GivenUp, err = i.repeatOverdue(ctx)
	}
	for _, u := range i.unacked {
		acks.Pending += u.alerts
	}
	return acks, err
}

// dropAcked forgets the requests that the collector has indexed. If it refuses the question, they
// stay until they are overdue.
func (i *integration) dropAcked(ctx context.Context) error {
	if err := i.open(); err != nil {
		return err
	}
	ids := make([]uint64, 0, len(i.unacked))
	for _, u := range i.unacked {
		if !u.isVoid {
			ids = append(ids, u.id)
		}
	}
	body, _ := json.Marshal(map[string][]uint64{"acks": ids}) // numbers can always be encoded
	target := *i.webhook.url
	prefix, _, _ := strings.Cut(target.Path, collectorPath)
	target.Path = prefix + collectorPath + "/ack"
	r, err := i.request(ctx, &target, body)
	if r.code == 0 || r.code >= 500 {
		return err
	}
	acked := parseCollectorReply(r).Acks
	i.unacked = slices.DeleteFunc(i.unacked, func(u *unackedRequest) bool { return acked[u.id] && !u.isVoid })
	return nil
}

// repeatOverdue sends each overdue request a second time. It gives up those that are overdue
// again, and returns their number of alerts.
func (i *integration) repeatOverdue(ctx context.Context) (givenUp int, _ error) {
	for len(i.unacked) > 0 && time.Since(i.unacked[0].sentAt) >= ackTime {
		if u := i.unacked[0]; u.isRepeated {
			givenUp += u.alerts
		} else if err := i.repeat(ctx, u); err != nil {
			return givenUp, err
		}
		i.unacked = slices.Delete(i.unacked, 0, 1)
	}
	return givenUp, nil
}

func (i *integration) repeat(ctx context.Context, u *unackedRequest) error {
	if err := i.open(); err != nil {
		return err
	}
	r, err := i.request(ctx, i.webhook.url, u.body)
	if err != nil {
		return err
	}
	i.expectAck(parseCollectorReply(r), &unackedRequest{body: u.body, alerts: u.alerts, isRepeated: true})
	return nil
}
