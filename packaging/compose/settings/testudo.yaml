# The cluster's etc/testudo.yaml. The master takes over every file of this directory, such as
# ossec.conf or rules/local.xml.
trusted_proxies: [172.29.151.10]
mail:
  tls: auto
# Without a retention nothing is deleted, and the disk fills in time (docs/disk.md). The limit is
# that of each node, and the three share one disk.
#retention: {max_size: 20%} # of the disk, or a size such as 20GiB; also alert_days: 365
# Alerts and a daily backup that outlast the volumes. ../stores.yaml mounts the keys.
#bucket: {url: "s3://alerts/prod", endpoint: "https://s3.example.org", credentials_file: /run/secrets/stores/bucket.keys}
#backup: {url: "s3://backups/prod", endpoint: "https://s3.example.org", credentials_file: /run/secrets/stores/backup.keys}
