// Package home locates and creates a node's directory, and manages its lock, pid files
// and working files. The layout is that of a Wazuh 4.7.5 installation
// (docs/configuration.md §5, docs/integrity.md §12).
package home
