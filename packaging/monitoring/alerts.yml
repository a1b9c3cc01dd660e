# Alerting rules for Prometheus (docs/monitoring.md). One job is one cluster.
# "critical" should wake someone; "warning" can wait for the working day.
# After a change, run: promtool test rules alerts_test.yml
groups:
  - name: testudo-node
    rules:
      - alert: TestudoNodeDown
        expr: up{job=~"testudo.*"} == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} doesn't answer."
          description: "Run 'systemctl status testudo' there, and check metrics.address."

      - alert: TestudoNodeNotReady
        # An operator has drained the node on purpose; TestudoCondition reports that.
        expr: testudo_ready == 0 unless on (job, instance) testudo_condition{name="drained"}
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} isn't ready for agents."
          description: "Run 'testudo doctor' there."

      - alert: TestudoCondition
        # The alert takes its severity from the condition. Other rules cover readiness, the identity
        # and the disks of alerts and databases. A doubtful setting may stay for good.
        expr: >-
          testudo_condition{name!~"not-ready|identity-expires|settings-doubtful"} == 1
          unless (testudo_condition{name=~"disk-low:.*"} and on (job, instance) testudo_disk_free_bytes / testudo_disk_size_bytes < 0.15)
        for: 2m
        annotations:
          summary: "{{ $labels.instance }} has raised {{ $labels.name }}."
          description: "Run 'testudo doctor' there."

      - alert: TestudoNodeRestarts
        expr: changes(process_start_time_seconds{job=~"testudo.*"}[30m]) > 3
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has started {{ $value }} times in 30 minutes."
          description: "Read 'journalctl -u testudo' there."

      - alert: TestudoDiskLow
        expr: testudo_disk_free_bytes / testudo_disk_size_bytes < 0.15
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has {{ $value | humanizePercentage }} free for {{ $labels.directory }}."
          description: "Free space, or shorten the retention in etc/testudo.yaml."

      - alert: TestudoDiskFull
        expr: testudo_disk_free_bytes / testudo_disk_size_bytes < 0.05
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has {{ $value | humanizePercentage }} free for {{ $labels.directory }}."
          description: "Free space now. A node that can't write sends its agents away."

      - alert: TestudoAPICertificateExpires
        expr: (testudo_http_certificate_expiry_timestamp_seconds - time()) / 86400 < 7
        for: 15m
        labels: {severity: critical}
        annotations:
          summary: "The API's certificate of {{ $labels.instance }} has {{ $value | printf \"%.0f\" }} days left."
          description: "Replace the files in api/configuration/ssl."

      - alert: TestudoIdentityExpires
        # A renewal is due 60 days before the end. Lower the threshold if you have set
        # limits.certificate_lifetime to less than 30 days.
        expr: (testudo_identity_expiry_timestamp_seconds - time()) / 86400 < 14
        for: 15m
        labels: {severity: critical}
        annotations:
          summary: "The worker's certificate of {{ $labels.instance }} has {{ $value | printf \"%.0f\" }} days left."
          description: "The master hasn't renewed it. Run 'testudo doctor' on both nodes."

  - name: testudo-cluster
    rules:
      - alert: TestudoNoMaster
        expr: count by (job) (up{job=~"testudo.*"}) unless count by (job) (testudo_node_info{role="master"})
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }} has no master."
          description: "No agent can enrol, and no file can change. Start the master or the master-eligible nodes."

      - alert: TestudoNoMajority
        expr: max by (job) (testudo_masters_majority) == 0 and max by (job) (testudo_masters_voters) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }} has lost the majority of its voters."
          description: "No master can be elected. 'testudo ctl masters' names the missing nodes."

      - alert: TestudoMasterChanges
        expr: max by (job) (increase(testudo_masters_changes_total[30m])) > 4
        labels: {severity: warning}
        annotations:
          summary: "The master of {{ $labels.job }} keeps changing."
          description: "'testudo ctl masters' gives the last reason. Check the network and the disks."

      - alert: TestudoVoterNotReady
        expr: testudo_masters_member_ready == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The voter {{ $labels.node }} is absent or has a problem."
          description: "The cluster may not survive another failure. Run 'testudo ctl masters'."

      - alert: TestudoWorkerMissing
        expr: testudo_lost_nodes > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }} has {{ $value }} {{ $labels.kind }} nodes."
          description: "Run 'testudo status' on the master. If a node is gone for good, run 'testudo ctl forget NODE'."

      - alert: TestudoWorkerNotInSync
        expr: testudo_worker_lag_seconds > 300 and testudo_worker_in_step == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.worker }} has lacked the master's files for {{ $value | humanizeDuration }}."
          description: "Run 'testudo doctor {{ $labels.worker }}' on the master."

  - name: testudo-events
    rules:
      - alert: TestudoSpoolFilling
        expr: testudo_spool_bytes / testudo_spool_limit_bytes > 0.5
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "The spool of {{ $labels.instance }} is {{ $value | humanizePercentage }} full."
          description: "When it is full, agents wait and UDP senders lose events. Run 'testudo doctor' there."

      - alert: TestudoAnalysisBehind
        expr: testudo_events_backlog_seconds > 300
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "Events wait {{ $value | humanizeDuration }} on {{ $labels.instance }}."
          description: "Their alerts are late. 'testudo doctor' names senders that flood the node."

      - alert: TestudoEventsDropped
        # Other reasons mean that a sender's message was wrong. The dashboard shows them.
        expr: >-
          increase(testudo_agent_events_lost_total{reason!="malformed"}[10m]) > 0
          or increase(testudo_inputs_dropped_total{reason=~"crash|panic|database full|database unwritable"}[10m]) > 0
          or increase(testudo_log_records_lost_total[10m]) > 0
          or increase(testudo_spool_damaged_bytes_total[10m]) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has dropped events ({{ or $labels.reason $labels.file \"damaged spool\" }})."
          description: "logs/cluster.log names the senders."

      - alert: TestudoDestinationBehind
        expr: testudo_notification_behind_seconds > 600
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "Alerts of {{ $labels.instance }} have waited {{ $value | humanizeDuration }} for {{ $labels.destination }}."
          description: "Repair the destination before notifications.max_age skips them. 'testudo doctor' has the error."
