// Package destinationapi implements the API's functions that add, edit, list, test and remove destinations of
// alerts (docs/notifications.md). Destinations are ordinary sections of ossec.conf, so it also handles
// those that were written by hand.
package destinationapi
