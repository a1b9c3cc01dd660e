package filetree

// forbidBeneath disables openat2, as on an old kernel.
func (t *Tree) forbidBeneath() { t.missing.Store(true) }
