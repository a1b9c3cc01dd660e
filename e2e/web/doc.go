// Package web tests what real clusters show through the HTTP API and the web UI.
// It has only tests; testkit/e2e has their helpers. A file's name begins with its subject:
//
//	api_            the HTTP API, and a compromised worker
//	badinput_       invalid requests, derived from the contract for every operation
//	browser_        the web UI in Chromium; needs the build tag "browser"
//	expectations_   the answers that clients of Wazuh expect
//	health_         the verdict on the cluster, and the alerts about it
//	helper_         what the subjects share
//	page_           the web UI without a browser
//	records         the alerts about logins and changes
//	senders         the HTTP input
//	shippers_       the manual's recipes, with the real shippers
//	sources         the table of sources, and the alerts about them
//	vulnerability_  findings, and the alerts about them
package web
