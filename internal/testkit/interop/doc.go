// Package interop tests Testudo nodes ("ours") and real Wazuh 4.7.5 nodes ("theirs")
// together in one cluster, each as master and as worker. It contains only tests. They
// are skipped unless TESTUDO_REFERENCE_HOME names a directory with the reference
// programs that docs/internals/interop.md describes.
package interop
