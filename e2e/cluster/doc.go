// Package cluster tests how real clusters start, elect their master, and are deployed.
// It has only tests; testkit/e2e has their helpers. A file's name begins with its subject:
//
//	backup_       backups in a bucket or on a share
//	bench_, demo  the commands of the same names
//	cluster_      joining, migrating and upgrading
//	deploy_       Compose, Helm, Prometheus and the firewall
//	failover_     the election
package cluster
