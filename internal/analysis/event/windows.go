package event

// WindowsValues gives the real values of a Windows event. The fields below "win." are not
// those: they are escaped and trimmed, and empty ones are left out.
type WindowsValues interface {
	// Values returns the values with JSON escapes and XML entities resolved. It keeps blanks at
	// the ends, and also "", "-" and "(NULL)". A name can occur more than once. The order is:
	//
	//   - EventID, Channel, Computer and Provider_Name, as far as the event has them.
	//   - The other elements of <System> by their names, and their attributes as
	//     ELEMENT_ATTRIBUTE, such as Execution_ProcessID.
	//   - Each <Data Name='...'> by that name as written, and each unnamed one as Data. Other
	//     children of <EventData>, and the leaves of <UserData>, by their element names.
	//   - Message, if the event has a rendered message.
	//
	// Unless isWanted is nil, it chooses the values by their names. The slice is valid until the next
	// call, and its strings until the decoder gets the next event.
	Values(isWanted func(name string) bool) []DynamicField
}

// TextSource builds the text of an event on demand.
type TextSource interface {
	// Text returns the text. It is valid until the decoder gets the next event.
	Text() string
}

// DeferText empties Full and Log until BuildText is called. It is for a decoder that replaces
// them with a text that most events don't need.
func (e *Event) DeferText(source TextSource) { e.Full, e.Log, e.deferred = "", "", source }

// BuildText fills Full and Log if the decoder has deferred them. Call it before reading
// either of an event that a module's decoder may have decoded. It keeps a Full that has been
// replaced since.
func (e *Event) BuildText() {
	if e.deferred != nil {
		e.buildText()
	}
}

func (e *Event) buildText() {
	e.Log = e.deferred.Text()
	e.deferred = nil
	if e.Full == "" {
		e.Full = e.Log
	}
}
