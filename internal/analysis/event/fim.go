package event

// KindFIM is the Kind of file integrity monitoring (FIM) events.
const KindFIM = '8'

// FIMField identifies a field of a file integrity event.
type FIMField uint8

// The fields of a file integrity event. Each attribute of a file is directly followed
// by its value before the change; see [FIMField.Before].
const (
	FIMFile FIMField = iota
	FIMHardLinks
	FIMMode
	FIMSize
	FIMSizeBefore
	FIMPerm
	FIMPermBefore
	FIMUID
	FIMUIDBefore
	FIMGID
	FIMGIDBefore
	FIMMD5
	FIMMD5Before
	FIMSHA1
	FIMSHA1Before
	FIMSHA256
	FIMSHA256Before
	FIMOwner
	FIMOwnerBefore
	FIMGroup
	FIMGroupBefore
	FIMModTime
	FIMModTimeBefore
	FIMInode
	FIMInodeBefore
	FIMWinAttributes
	FIMWinAttributesBefore
	FIMDiff
	FIMChangedFields
	FIMTags
	FIMSymbolicPath
	FIMArch
	FIMValueName
	FIMValueType
	FIMIndex
	FIMEntryType
	FIMEventType

	// Who-data: the user and the process that made the change.
	FIMUserID
	FIMUserName
	FIMGroupID
	FIMGroupName
	FIMLoginID
	FIMLoginName
	FIMEffectiveID
	FIMEffectiveName
	FIMProcessID
	FIMProcessName
	FIMProcessDir
	FIMParentID
	FIMParentName
	FIMParentDir
	fimFieldCount
)

var fimNames = [fimFieldCount]string{
	FIMFile: "file", FIMHardLinks: "hard_links", FIMMode: "mode",
	FIMSize: "size", FIMSizeBefore: "size_before", FIMPerm: "perm", FIMPermBefore: "perm_before",
	FIMUID: "uid", FIMUIDBefore: "uid_before", FIMGID: "gid", FIMGIDBefore: "gid_before",
	FIMMD5: "md5", FIMMD5Before: "md5_before", FIMSHA1: "sha1", FIMSHA1Before: "sha1_before",
	FIMSHA256: "sha256", FIMSHA256Before: "sha256_before",
	FIMOwner: "uname", FIMOwnerBefore: "uname_before", FIMGroup: "gname", FIMGroupBefore: "gname_before",
	FIMModTime: "mtime", FIMModTimeBefore: "mtime_before", FIMInode: "inode", FIMInodeBefore: "inode_before",
	FIMWinAttributes: "win_attributes", FIMWinAttributesBefore: "win_attributes_before",
	FIMDiff: "changed_content", FIMChangedFields: "changed_fields", FIMTags: "tag", FIMSymbolicPath: "symbolic_path",
	FIMArch: "arch", FIMValueName: "value_name", FIMValueType: "value_type", FIMIndex: "hash_full_path",
	FIMEntryType: "entry_type", FIMEventType: "event_type",
	FIMUserID: "user_id", FIMUserName: "user_name", FIMGroupID: "group_id", FIMGroupName: "group_name",
	FIMLoginID: "audit_uid", FIMLoginName: "audit_name", FIMEffectiveID: "effective_uid", FIMEffectiveName: "effective_name",
	FIMProcessID: "process_id", FIMProcessName: "process_name", FIMProcessDir: "cwd",
	FIMParentID: "ppid", FIMParentName: "parent_name", FIMParentDir: "parent_cwd",
}

// Before returns the field that holds the previous value of an attribute, such as
// FIMSizeBefore for FIMSize.
func (f FIMField) Before() FIMField { return f + 1 }

// FIM gives indexed access to the fields of a file integrity event. The event itself
// keeps them as dynamic fields, so rules and other nodes need no special case for them.
// A field can be present and empty.
type FIM struct {
	values  [fimFieldCount]string
	present uint64
}

// Set stores a field and marks it present, even if the value is empty.
func (f *FIM) Set(field FIMField, value string) {
	f.values[field] = value
	f.present |= 1 << field
}

// Get returns a field, or "" if it is missing.
func (f *FIM) Get(field FIMField) string { return f.values[field] }

// Has reports whether a field is present.
func (f *FIM) Has(field FIMField) bool { return f.present&(1<<field) != 0 }

// AddTo adds the fields that are present to the dynamic fields of e.
func (f *FIM) AddTo(e *Event) {
	for field := range fimFieldCount {
		if f.Has(field) {
			e.Dynamic = append(e.Dynamic, DynamicField{fimNames[field], f.values[field]})
		}
	}
}

// Load reads the fields that [FIM.AddTo] has added to e. It relies on their order.
func (f *FIM) Load(e *Event) {
	rest := e.Dynamic
	for field := range fimFieldCount {
		if len(rest) > 0 && rest[0].Name == fimNames[field] {
			f.Set(field, rest[0].Value)
			rest = rest[1:]
		}
	}
}

// IsFIM reports whether e is a decoded file integrity event.
func (e *Event) IsFIM() bool { return e.Kind == KindFIM && e.Decoder != nil }
