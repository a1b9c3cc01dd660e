// Package faults tests that real clusters lose nothing under faults and load.
// It has only tests; testkit/e2e has their helpers. A file's name begins with its subject:
//
//	agents_    enrolment, load balancers, draining
//	bucket     uploads at a reload, a drain, a backup and a stop
//	chaos_     kills, signals, full or hanging disks, and unreadable files
//	helper_    what the subjects share
//	limits_    input at the stated limits, and beyond them
//	slowevent  an event that takes long to analyse
//	soak_      everything at once, for a long time
//	truth_     random faults, after which a model judges the cluster's answers
package faults
