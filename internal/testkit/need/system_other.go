//go:build !linux

package need

// The tests with these needs are compiled only on Linux, so they lack nothing here.

func mayMount() error          { return nil }
func mayUnshareNetwork() error { return nil }
func mayUnshareUser() error    { return nil }
func mayBindLowPorts() error   { return nil }
