package listener

import "testing"

func TestKeys_UnreadableFileLocksNobodyOut(t *testing.T) {
	t.Parallel()
	n := start(t, "\ufeff"+threeKeys, nil)
	n.dial("tcp", line(threeKeys, 1)).startUp()
	n.writeKeys("\xff\xfe0\x00")
	n.l.keys.refresh()
	n.dial("tcp", line(threeKeys, 2)).startUp()
	n.writeKeys("004 new-01 any k4\r\n")
	n.dial("tcp", "004 new-01 any k4").startUp()
}
