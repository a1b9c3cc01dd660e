// Package interop tests clusters that mix Testudo nodes ("ours") with real Wazuh 4.7.5
// nodes ("theirs"). Each kind runs as master and as worker. It contains only tests. They
// need the build tag "interop", and are skipped unless TESTUDO_REFERENCE_HOME names a
// directory with the reference programs that docs/internals/testing.md#tests-with-wazuh-nodes describes.
package interop
