package ctl

import (
	"context"
	"crypto/rand"
	"errors"
	"net/http"
	"net/url"
	"time"

	"testudo/api/client"
	"testudo/internal/analysis/input/source"
	"testudo/internal/api/contract"
	"testudo/internal/api/functions/searchapi"
	"testudo/internal/cluster/exchange/nodeinfo"
	"testudo/internal/feature/sourcewatch"
	"testudo/internal/installation/errcode"
	"testudo/internal/node/failover"
	"testudo/internal/node/remotectl"
	"testudo/internal/platform/lifecycle"
)

// Remote reaches a node through its HTTP API. apiclient.Cluster implements it.
type Remote interface {
	// Ask sends a command of package remotectl's table, and fails as the local socket would.
	// A timeout of 0 means the usual one.
	Ask(ctx context.Context, command string, request []byte, timeout time.Duration) ([]byte, error)

	// These use operations that Wazuh has too, and that return what the user may read.
	Nodes(ctx context.Context, names []string) ([]nodeinfo.Node, error)
	Health(ctx context.Context, names []string) (nodeinfo.Health, error)

	// Call is a Caller.
	Call(ctx context.Context, op *contract.Operation, args Args) (Outcome, error)
	// Alerts is like [Client.Alerts], but a refusal is a *client.Error.
	Alerts(ctx context.Context, r searchapi.Request) (*searchapi.Answer, error)
	// Sources does the work of sourcewatch.Command with the user's permissions.
	Sources(ctx context.Context, r sourcewatch.Request) (source.List, error)
}

// NewRemote returns a client for the node that r reaches. It lacks the methods Config,
// EnrolmentSettings and Running.
func NewRemote(r Remote) *Client { return &Client{remote: r, caller: r.Call} }

// IsRemote reports whether the client uses the HTTP API.
func (c *Client) IsRemote() bool { return c.remote != nil }

// needsOperation reports whether a remote node has refused a command that an operation of Wazuh's
// API can replace.
func (c *Client) needsOperation(err error) bool {
	return c.IsRemote() && (errors.Is(err, ErrTooOld) || errcode.Has(err, errcode.PermissionDenied))
}

// Files returns the state of the synchronised files: the master's view if the node is remote, and
// otherwise the node's own, without the rows.
func (c *Client) Files(ctx context.Context, q remotectl.FileQuery) (remotectl.FileStates, error) {
	if !c.IsRemote() {
		return q.Summarise(ctx, c.home)
	}
	return Send(ctx, c, remotectl.Files, q)
}

// pause waits between two requests of a command that polls, and returns false if ctx ends. A
// remote client stays well below the API's default of 300 requests a minute.
func (c *Client) pause(ctx context.Context) bool {
	if c.IsRemote() {
		return lifecycle.Sleep(ctx, 500*time.Millisecond)
	}
	return lifecycle.Sleep(ctx, 200*time.Millisecond)
}

// isDenied reports whether the API has refused the user, so that asking again is pointless.
func isDenied(err error) bool {
	refusal, ok := errors.AsType[*client.Error](err)
	isRefused := ok && (refusal.Status == http.StatusUnauthorized || refusal.Status == http.StatusForbidden)
	return isRefused || errcode.Has(err, errcode.PermissionDenied)
}

// isCutOff reports whether a remote request has lost its way to the master, or its way back.
func isCutOff(err error) bool {
	_, broken := errors.AsType[*url.Error](err)
	refusal, ok := errors.AsType[*client.Error](err)
	isServerError := ok && refusal.Status >= http.StatusInternalServerError
	lostMaster := errcode.Has(err, errcode.MasterChanged) || errcode.Has(err, errcode.NotConnected) || errcode.Has(err, errcode.APITimeout)
	return broken || isServerError || lostMaster
}

// outcomeRequests is how often changeMasters asks for a lost outcome. That takes at least a minute.
const outcomeRequests = 120

// changeMasters is Masters for a change on a remote node. Such a change can end the master's
// role, and with it the request.
func (c *Client) changeMasters(ctx context.Context, request failover.Request) (failover.Report, error) {
	r := remotectl.MastersRequest{Request: request, ID: rand.Text()}
	for range outcomeRequests {
		report, err := Send(ctx, c, remotectl.Masters, r)
		if s := report.Replica; err == nil && report.Message == "" && s != nil { // another node has become the master
			switch _, isMember := s.Member(r.Name); {
			case r.Op == failover.OpTransfer && s.Master == r.Name:
				report.Message = r.Name + " is the master."
			case r.Op == failover.OpRemove && !isMember:
				report.Message = r.Name + " is no longer master-eligible."
			}
		}
		if report.Message != "" || err != nil && !isCutOff(err) {
			return report, err
		}
		r.Again = true
		if !c.pause(ctx) {
			return report, ctx.Err()
		}
	}
	return failover.Report{}, errors.New("the answer was lost, so the outcome is unknown; see 'testudo ctl masters'")
}
