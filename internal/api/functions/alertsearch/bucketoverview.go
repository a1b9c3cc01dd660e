package alertsearch

import (
	"math"
	"slices"
	"time"
)

// OtherNodes stands for the former nodes that are too many to be named.
const OtherNodes = "(other nodes)"

// FeatureOtherNodes says that a worker understands OtherNodes in an overview
// (docs/internals/bucket.md#outlines).
const FeatureOtherNodes = "other-nodes"

// maxNamed bounds the folders of former nodes that an overview names.
const maxNamed = 32

// unknownDisk differs from the disk of every node.
const unknownDisk = math.MaxUint64

// overview tells a search whether the bucket may have alerts of which the cluster knows nothing, such
// as those of an earlier cluster.
type overview struct {
	Folders []folderOutline `json:"folders,omitempty"`
	Failure string          `json:"failure,omitempty"` // set only if the bucket has never been read
}

// folderOutline is the period that one folder covers, in milliseconds.
type folderOutline struct {
	Node     string           `json:"node"`
	Archives bool             `json:"archives,omitempty"`
	Oldest   int64            `json:"oldest"`
	Newest   map[uint64]int64 `json:"newest"` // for the node's last two disks; nil if it has no records
}

// exceeds reports whether a folder has records from since on that its node can't have. found is zero
// unless the node has answered.
func (o *folderOutline) exceeds(found reply, since time.Time) bool {
	for disk, newest := range o.Newest {
		if disk != found.Disk && since.UnixMilli() <= newest {
			return true
		}
	}
	return o.Oldest < found.Oldest.UnixMilli() && since.Before(found.Oldest)
}

// overview returns the folders of the members and of the latest former nodes. It joins the remaining folders
// under the name OtherNodes. It returns nil before the first check.
func (b *openBucket) overview(members []Node) *overview {
	failure := b.failure.Load()
	if failure == nil {
		return nil
	}
	isMember := map[string]bool{}
	needsAllNames := false
	for _, n := range members {
		isMember[n.Name] = true
		needsAllNames = needsAllNames || n.NeedsAllNames
	}

	v := &overview{Failure: *failure}
	named := 0
	var alerts, archives joinedOutline
	for _, n := range slices.Backward(b.outlines.list()) {
		for _, o := range n.inOverview(isMember[n.Node]) {
			switch {
			case isMember[n.Node] || needsAllNames:
				v.Folders = append(v.Folders, o)
			case named < maxNamed:
				v.Folders = append(v.Folders, o)
				named++
			case o.Archives:
				archives.add(o)
			default:
				alerts.add(o)
			}
		}
	}
	v.Folders = slices.Concat(v.Folders, alerts.folders(false), archives.folders(true))
	return v
}

// inOverview returns the folders that may have records. A member's outline may lag, because the member reports
// its new records itself.
func (n *nodeOutline) inOverview(isMember bool) (folders []folderOutline) {
	if n.IsStale || n.isUnbounded() && !isMember {
		always := map[uint64]int64{unknownDisk: math.MaxInt64}
		return []folderOutline{{Node: n.Node, Newest: always}, {Node: n.Node, Archives: true, Newest: always}}
	}
	for _, o := range n.Folders {
		if !o.IsFirst && !isMember { // a search of an earlier period must name the gap
			o.Oldest = 0
		}
		if o.Newest != nil {
			folders = append(folders, o.folderOutline)
		}
	}
	return folders
}

// joinedOutline is the period of several folders.
type joinedOutline struct {
	period
	isSet bool
}

func (j *joinedOutline) add(o folderOutline) {
	for _, newest := range o.Newest {
		p := period{o.Oldest, newest}
		if j.isSet {
			p = p.join(j.period)
		}
		*j = joinedOutline{p, true}
	}
}

// folders returns the period as a folder of OtherNodes, or nothing if it is empty.
func (j *joinedOutline) folders(archives bool) []folderOutline {
	if !j.isSet {
		return nil
	}
	return []folderOutline{{Node: OtherNodes, Archives: archives, Oldest: j.First, Newest: map[uint64]int64{unknownDisk: j.Last}}}
}
