// Package browser has only tests. They use the operators' page and the API reference of a
// real cluster, as a person would.
//
// TestBrowser needs Chromium, as "chromium" on the PATH or in $TESTUDO_CHROMIUM, and is
// skipped if that is missing or can't start. It saves screenshots in the directory
// $TESTUDO_SCREENSHOTS, if that is set. TestViews needs no browser. The benchmarks measure
// a node with many open pages and with many agents.
package browser
