// Package filewatch uses inotify to let a polling task skip unchanged files. Inotify only decides
// whether a poll can be skipped: the task still compares the files itself, at its usual tick.
//
// The pollers of a node share one [Notifier]. A [Watch] covers each file's inode, and each directory
// and link on its path.
//
// # When a poll is due
//
// Without a change, a poll is due once a minute, and each 100 watched inodes add a minute. Only this
// poll finds a new mount over a file. It renews the kernel's watches only if /proc/self/mountinfo has
// reported a change.
//
// After a change, or when a retry is due, a poll is due at each tick for 5 s. The kernel's watches
// are removed meanwhile, so a busy file causes no events.
//
// No poll is skipped if inotify could miss a change: on a network or FUSE file system, on an
// unreadable path, beyond 16,384 inodes or a quarter of fs.inotify.max_user_watches, and with a nil
// Notifier or Watch. A node has no Notifier if integrity.watch is off.
//
// # Files without a Watch
//
// The open files of alerts have none. Each alert would end the Watch, and renewing it takes more
// system calls than five seconds of polls. Local logs are polled at each tick too, if a location is a
// pattern or a rotated file is still followed.
package filewatch
