package clockshift

// shiftRuntime makes the runtime add the offsets to each reading of a clock.
func shiftRuntime(shared *offsets)
