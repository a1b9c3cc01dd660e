//go:build !linux

package need

// These probes always succeed, because the tests that depend on them are compiled only on
// Linux.

func mayMount() error          { return nil }
func mayMountImage() error     { return nil }
func mayUnshareNetwork() error { return nil }
func mayUnshareUser() error    { return nil }
func mayBindLowPorts() error   { return nil }
func mayWatchFiles() error     { return nil }
