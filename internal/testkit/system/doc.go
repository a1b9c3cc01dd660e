// Package system tests real nodes and whole clusters. It has only tests. They share one
// package, because each test binary that links the node takes seconds to build.
//
// A file's name begins with its subject:
//
//	helper_        what the subjects share
//	agents_        enrolment, load balancers, draining
//	api_           the HTTP API, and a compromised worker
//	backup_        backups in a bucket or on a share
//	badinput_      invalid requests, derived from the contract for every operation
//	bench_, demo   the commands of the same names
//	browser_       the page in Chromium; needs the build tag "browser"
//	chaos_         kills, full disks and unreadable files
//	cluster_       starting, joining, migrating and upgrading
//	deploy_        Compose, Helm, Prometheus and the firewall
//	expectations_  the answers that clients of Wazuh expect
//	failover_      the election
//	health_        the verdict on the cluster, and the alerts about it
//	limits_        input at the stated limits, and beyond them
//	page_          the page without a browser
//	senders_       the HTTP input
//	soak_          everything at once, for a long time
//	sources        the table of sources, and the alerts about them
//	truth_         random faults, after which a model judges the cluster's answers
//
// A test gets its nodes in one of two ways. startCluster runs each node as a process, a copy
// of the test binary, which the test can kill and send commands to. apitest.Start runs the
// nodes inside the test, which is cheaper.
//
// Tests mostly wait, so they call t.Parallel, unless they change the state of the process.
package system
