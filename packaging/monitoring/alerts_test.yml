# promtool test rules alerts_test.yml
rule_files: [alerts.yml]
evaluation_interval: 1m

tests:
  - name: a node that is down, but not another job
    interval: 1m
    input_series:
      - {series: 'up{job="testudo",instance="a"}', values: 1 0x10}
      - {series: 'up{job="testudo",instance="b"}', values: 1x11}
      - {series: 'up{job="other",instance="c"}', values: 0x11}
    alert_rule_test:
      - {alertname: TestudoNodeDown, eval_time: 2m, exp_alerts: []}
      - alertname: TestudoNodeDown
        eval_time: 3m
        exp_alerts:
          - exp_labels: {job: testudo, instance: a, severity: critical}
            exp_annotations:
              summary: "a doesn't answer."
              description: "Run 'systemctl status testudo' there, and check metrics.address."

  - name: a node that is not ready, unless it is drained
    interval: 1m
    input_series:
      - {series: 'testudo_ready{job="testudo",instance="a"}', values: 0x10}
      - {series: 'testudo_ready{job="testudo",instance="b"}', values: 0x10}
      - {series: 'testudo_condition{job="testudo",instance="b",name="drained",severity="warning"}', values: 1x10}
    alert_rule_test:
      - {alertname: TestudoNodeNotReady, eval_time: 4m, exp_alerts: []}
      - alertname: TestudoNodeNotReady
        eval_time: 5m
        exp_alerts:
          - exp_labels: {job: testudo, instance: a, severity: critical}
            exp_annotations:
              summary: "a isn't ready for agents."
              description: "Run 'testudo doctor' there."

  - name: a condition keeps its severity
    interval: 1m
    input_series:
      - {series: 'testudo_condition{job="testudo",instance="a",name="spool-not-written",severity="critical"}', values: 1x5}
      - {series: 'testudo_condition{job="testudo",instance="a",name="not-ready",severity="warning"}', values: 1x5}
      - {series: 'testudo_condition{job="testudo",instance="a",name="disk-low:home",severity="warning"}', values: 1x5}
      - {series: 'testudo_disk_free_bytes{job="testudo",instance="a",directory="queue/db"}', values: 3x5}
      - {series: 'testudo_disk_size_bytes{job="testudo",instance="a",directory="queue/db"}', values: 100x5}
    alert_rule_test:
      - {alertname: TestudoCondition, eval_time: 1m, exp_alerts: []}
      - alertname: TestudoCondition
        eval_time: 2m
        exp_alerts:
          - exp_labels: {job: testudo, instance: a, name: spool-not-written, severity: critical}
            exp_annotations:
              summary: "a has raised spool-not-written."
              description: "Run 'testudo doctor' there."

  - name: a crash loop
    interval: 1m
    input_series:
      - {series: 'process_start_time_seconds{job="testudo",instance="a"}', values: 0+60x5}
    alert_rule_test:
      - {alertname: TestudoNodeRestarts, eval_time: 3m, exp_alerts: []}
      - alertname: TestudoNodeRestarts
        eval_time: 4m
        exp_alerts:
          - exp_labels: {job: testudo, instance: a, severity: critical}
            exp_annotations:
              summary: "a has started 4 times in 30 minutes."
              description: "Read 'journalctl -u testudo' there."

  - name: a disk fills
    interval: 1m
    input_series:
      - {series: 'testudo_disk_size_bytes{job="testudo",instance="a",directory="queue/db"}', values: 100x30}
      - {series: 'testudo_disk_free_bytes{job="testudo",instance="a",directory="queue/db"}', values: 50 10x19 4x9}
    alert_rule_test:
      - {alertname: TestudoDiskLow, eval_time: 15m, exp_alerts: []}
      - alertname: TestudoDiskLow
        eval_time: 16m
        exp_alerts:
          - exp_labels: {job: testudo, instance: a, directory: queue/db, severity: warning}
            exp_annotations:
              summary: "a has 10% free for queue/db."
              description: "Free space, or shorten the retention in etc/testudo.yaml."
      - {alertname: TestudoDiskFull, eval_time: 20m, exp_alerts: []}
      - alertname: TestudoDiskFull
        eval_time: 25m
        exp_alerts:
          - exp_labels: {job: testudo, instance: a, directory: queue/db, severity: critical}
            exp_annotations:
              summary: "a has 4% free for queue/db."
              description: "Free space now. A node that can't write sends its agents away."

  - name: certificates with 5 and 60 days left
    interval: 1m
    input_series:
      - {series: 'testudo_http_certificate_expiry_timestamp_seconds{job="testudo",instance="a"}', values: 432000x20}
      - {series: 'testudo_http_certificate_expiry_timestamp_seconds{job="testudo",instance="b"}', values: 5184000x20}
      - {series: 'testudo_identity_expiry_timestamp_seconds{job="testudo",instance="a"}', values: 432000x20}
      - {series: 'testudo_identity_expiry_timestamp_seconds{job="testudo",instance="b"}', values: 5184000x20}
    alert_rule_test:
      - alertname: TestudoAPICertificateExpires
        eval_time: 15m
        exp_alerts:
          - exp_labels: {job: testudo, instance: a, severity: critical}
            exp_annotations:
              summary: "The API's certificate of a has 5 days left."
              description: "Replace the files in api/configuration/ssl."
      - alertname: TestudoIdentityExpires
        eval_time: 15m
        exp_alerts:
          - exp_labels: {job: testudo, instance: a, severity: critical}
            exp_annotations:
              summary: "The worker's certificate of a has 5 days left."
              description: "The master hasn't renewed it. Run 'testudo doctor' on both nodes."

  - name: a failover is quiet, and the loss of the second master is not
    interval: 1m
    input_series:
      - {series: 'up{job="testudo",instance="a"}', values: 0x20}
      - {series: 'testudo_node_info{job="testudo",instance="a",role="master"}', values: 1 1 stale}
      - {series: 'testudo_node_info{job="testudo",instance="b",role="master"}', values: _ _ _ 1x5 stale}
    alert_rule_test:
      - {alertname: TestudoNoMaster, eval_time: 2m, exp_alerts: []}
      - {alertname: TestudoNoMaster, eval_time: 5m, exp_alerts: []}
      - alertname: TestudoNoMaster
        eval_time: 12m
        exp_alerts:
          - exp_labels: {job: testudo, severity: critical}
            exp_annotations:
              summary: "testudo has no master."
              description: "No agent can enrol, and no file can change. Start the master or the master-eligible nodes."

  - name: a lost majority, but not one node cut off, or a fixed master
    interval: 1m
    input_series:
      - {series: 'testudo_masters_majority{job="testudo",instance="a"}', values: 0x10}
      - {series: 'testudo_masters_majority{job="testudo",instance="b"}', values: 1x4 0x5}
      - {series: 'testudo_masters_voters{job="testudo",instance="a"}', values: 3x10}
      - {series: 'testudo_masters_majority{job="testudo-fixed",instance="c"}', values: 0x10}
      - {series: 'testudo_masters_voters{job="testudo-fixed",instance="c"}', values: 0x10}
    alert_rule_test:
      - {alertname: TestudoNoMajority, eval_time: 4m, exp_alerts: []}
      - alertname: TestudoNoMajority
        eval_time: 7m
        exp_alerts:
          - exp_labels: {job: testudo, severity: critical}
            exp_annotations:
              summary: "testudo has lost the majority of its voters."
              description: "No master can be elected. 'testudo ctl masters' names the missing nodes."

  - name: many elections
    interval: 1m
    input_series:
      - {series: 'testudo_masters_changes_total{job="testudo",instance="a"}', values: 1x30 2x30 3+1x9}
    alert_rule_test:
      - {alertname: TestudoMasterChanges, eval_time: 40m, exp_alerts: []}
      - alertname: TestudoMasterChanges
        eval_time: 70m
        exp_alerts:
          - exp_labels: {job: testudo, severity: warning}
            exp_annotations:
              summary: "The master of testudo keeps changing."
              description: "'testudo ctl masters' gives the last reason. Check the network and the disks."

  - name: a standby is gone
    interval: 1m
    input_series:
      - {series: 'testudo_masters_member_ready{job="testudo",instance="a",node="b"}', values: 1 0x10}
      - {series: 'testudo_lost_nodes{job="testudo",instance="a",kind="absent"}', values: 0 1x10}
    alert_rule_test:
      - {alertname: TestudoVoterNotReady, eval_time: 5m, exp_alerts: []}
      - alertname: TestudoVoterNotReady
        eval_time: 6m
        exp_alerts:
          - exp_labels: {job: testudo, instance: a, node: b, severity: warning}
            exp_annotations:
              summary: "The voter b is absent or has a problem."
              description: "The cluster may not survive another failure. Run 'testudo ctl masters'."
      - {alertname: TestudoWorkerMissing, eval_time: 5m, exp_alerts: []}
      - alertname: TestudoWorkerMissing
        eval_time: 6m
        exp_alerts:
          - exp_labels: {job: testudo, instance: a, kind: absent, severity: critical}
            exp_annotations:
              summary: "testudo has 1 absent nodes."
              description: "Run 'testudo status' on the master. If a node is gone for good, run 'testudo ctl forget NODE'."

  - name: a worker falls behind
    interval: 1m
    input_series:
      - {series: 'testudo_worker_lag_seconds{job="testudo",instance="a",worker="b"}', values: 0+60x10}
      - {series: 'testudo_worker_in_step{job="testudo",instance="a",worker="b"}', values: 0x10}
    alert_rule_test:
      - {alertname: TestudoWorkerNotInSync, eval_time: 5m, exp_alerts: []}
      - alertname: TestudoWorkerNotInSync
        eval_time: 7m
        exp_alerts:
          - exp_labels: {job: testudo, instance: a, worker: b, severity: warning}
            exp_annotations:
              summary: "b has lacked the master's files for 7m 0s."
              description: "Run 'testudo doctor b' on the master."

  - name: the analysis stalls
    interval: 1m
    input_series:
      - {series: 'testudo_spool_limit_bytes{job="testudo",instance="a"}', values: 100x20}
      - {series: 'testudo_spool_bytes{job="testudo",instance="a"}', values: 0+5x20}
      - {series: 'testudo_events_backlog_seconds{job="testudo",instance="a"}', values: 0+60x20}
    alert_rule_test:
      - {alertname: TestudoSpoolFilling, eval_time: 15m, exp_alerts: []}
      - alertname: TestudoSpoolFilling
        eval_time: 16m
        exp_alerts:
          - exp_labels: {job: testudo, instance: a, severity: critical}
            exp_annotations:
              summary: "The spool of a is 80% full."
              description: "When it is full, agents wait and UDP senders lose events. Run 'testudo doctor' there."
      - {alertname: TestudoAnalysisBehind, eval_time: 10m, exp_alerts: []}
      - alertname: TestudoAnalysisBehind
        eval_time: 11m
        exp_alerts:
          - exp_labels: {job: testudo, instance: a, severity: critical}
            exp_annotations:
              summary: "Events wait 11m 0s on a."
              description: "Their alerts are late. 'testudo doctor' names senders that flood the node."

  - name: each kind of loss alerts for ten minutes, but not a wrong message
    interval: 1m
    input_series:
      - {series: 'testudo_inputs_dropped_total{job="testudo",instance="a",reason="late answer"}', values: 0+1x80}
      - {series: 'testudo_agent_events_lost_total{job="testudo",instance="a",reason="malformed"}', values: 0+1x80}
      - {series: 'testudo_agent_events_lost_total{job="testudo",instance="a",reason="queue full"}', values: 0x4 1x80}
      - {series: 'testudo_inputs_dropped_total{job="testudo",instance="a",reason="panic"}', values: 0x24 1x60}
      - {series: 'testudo_log_records_lost_total{job="testudo",instance="a",file="archives"}', values: 0x44 1x40}
      - {series: 'testudo_spool_damaged_bytes_total{job="testudo",instance="a"}', values: 0x64 1x20}
    alert_rule_test:
      - {alertname: TestudoEventsDropped, eval_time: 4m, exp_alerts: []}
      - alertname: TestudoEventsDropped
        eval_time: 5m
        exp_alerts:
          - exp_labels: {job: testudo, instance: a, reason: queue full, severity: critical}
            exp_annotations:
              summary: "a has dropped events (queue full)."
              description: "logs/cluster.log names the senders."
      - {alertname: TestudoEventsDropped, eval_time: 20m, exp_alerts: []}
      - alertname: TestudoEventsDropped
        eval_time: 25m
        exp_alerts:
          - exp_labels: {job: testudo, instance: a, reason: panic, severity: critical}
            exp_annotations:
              summary: "a has dropped events (panic)."
              description: "logs/cluster.log names the senders."
      - alertname: TestudoEventsDropped
        eval_time: 45m
        exp_alerts:
          - exp_labels: {job: testudo, instance: a, file: archives, severity: critical}
            exp_annotations:
              summary: "a has dropped events (archives)."
              description: "logs/cluster.log names the senders."
      - alertname: TestudoEventsDropped
        eval_time: 65m
        exp_alerts:
          - exp_labels: {job: testudo, instance: a, severity: critical}
            exp_annotations:
              summary: "a has dropped events (damaged spool)."
              description: "logs/cluster.log names the senders."

  - name: a destination is down
    interval: 1m
    input_series:
      - {series: 'testudo_notification_behind_seconds{job="testudo",instance="a",destination="indexer"}', values: 0+60x20}
    alert_rule_test:
      - {alertname: TestudoDestinationBehind, eval_time: 15m, exp_alerts: []}
      - alertname: TestudoDestinationBehind
        eval_time: 16m
        exp_alerts:
          - exp_labels: {job: testudo, instance: a, destination: indexer, severity: critical}
            exp_annotations:
              summary: "Alerts of a have waited 16m 0s for indexer."
              description: "Repair the destination before notifications.max_age skips them. 'testudo doctor' has the error."
