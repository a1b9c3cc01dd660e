package webui

import "net/url"

// nodePath returns the URL of a node's view.
func nodePath(name string) string { return prefix + "nodes/" + url.PathEscape(name) }

// addressPath returns the URL of the view of an IP address. The value is a parameter,
// because logs can put anything into a field, and browsers resolve ".." in a path.
func addressPath(address string) string { return prefix + "address?ip=" + url.QueryEscape(address) }

// accountPath returns the URL of the view of an account.
func accountPath(name string) string { return prefix + "account?name=" + url.QueryEscape(name) }

// hostPath returns the URL of the view of a host, which may be a device without an agent.
func hostPath(name string) string { return prefix + "host?name=" + url.QueryEscape(name) }

// blockPath returns the URL of the form that blocks an address.
func blockPath(address string) string { return prefix + "blocks/new?ip=" + url.QueryEscape(address) }

// helpPath returns the URL of a page of the manual, such as "coverage.md#accept-a-missing-kind".
// Pass it a literal, also in templates: package testkit/arch then checks the page and its heading.
func helpPath(page string) string { return prefix + "help/" + page }
