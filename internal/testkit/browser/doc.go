// Package browser tests the operators' web page and the API reference of a real cluster in
// a browser. It has only tests.
//
// TestBrowser needs Chromium, as "chromium" on the PATH or in $TESTUDO_CHROMIUM, and is
// skipped if that is missing or can't start. It saves screenshots in the directory
// $TESTUDO_SCREENSHOTS, if that is set. TestViews needs no browser. The benchmarks measure
// a node with many open pages and with many agents.
package browser
