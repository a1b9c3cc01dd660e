package agent

// NameHash is a hash of an agent's name. It is 0 for the empty name only.
type NameHash uint32

// HashName returns the FNV-1a hash of the agent's name in an alert. A forwarded alert has the name
// as "(NAME) LOCATION". Alerts store the hash, so it must never change.
func HashName(name string) NameHash {
	const offset, prime = 2166136261, 16777619
	if name == "" {
		return 0
	}
	hash := NameHash(offset)
	for i := 0; i < len(name) && name[i] != ')'; i++ {
		if name[i] != '(' {
			hash = (hash ^ NameHash(name[i])) * prime
		}
	}
	return max(hash, 1)
}
