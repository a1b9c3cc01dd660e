package auth

import (
	"errors"

	"testudo/internal/installation/errcode"
	"testudo/internal/platform/status"
)

// Metrics declares the metrics of this package.
var Metrics = new(status.MetricSet)

var (
	loginsTotal = Metrics.Counter("api_logins_total",
		"Passwords offered to this node's API, by result.", status.By("result", "ok", "refused", "blocked", "error"))
	signOnsTotal = Metrics.Counter("api_sign_ons_total",
		"Browsers that came back to this node from the provider of single sign-on, by result.",
		status.By("result", "ok", "refused", "blocked", "error"))
	tokenChecksTotal = Metrics.Counter("api_token_checks_total",
		"Tokens that this node's API checked without a recent verdict, by result.", status.By("result", "ok", "refused", "error"))
)

// resultOf returns the value of the "result" label for the outcome of a check.
func resultOf(err error) string {
	refusal, isRefusal := errors.AsType[*Refusal](err)
	switch {
	case err == nil:
		return "ok"
	case errors.Is(err, ErrCredentials), errors.Is(err, ErrToken), isRefusal && refusal.Reason != ReasonUnavailable:
		return "refused"
	case errcode.Has(err, errcode.LoginsBlocked):
		return "blocked"
	}
	return "error"
}
