<!--
  Examples, which you can change or delete. Put your own rules into another file
  of this directory, such as local_rules.xml, with ids from 100000 to 120000.
  Edit them on the master: every worker has the change a moment later.

  These rules are for lines such as

    Nov 22 03:10:44 db1 backup-job[812]: job payroll on db1: failed after 35 s

  The field "job" comes from etc/decoders/example_decoder.xml.
-->
<group name="example,backup,">

  <!-- Parent of the rules below; raises no alert itself. -->
  <rule id="990100" level="0">
    <program_name>^backup-job$</program_name>
    <regex>^job \S+ on \S+: </regex>
    <description>Backup: message of a job.</description>
  </rule>

  <rule id="990101" level="3">
    <if_sid>990100</if_sid>
    <match>: ok$</match>
    <description>Backup: job $(job) done.</description>
  </rule>

  <rule id="990102" level="7">
    <if_sid>990100</if_sid>
    <match>: failed</match>
    <description>Backup: job $(job) failed.</description>
  </rule>

  <rule id="990103" level="10">
    <if_sid>990102</if_sid>
    <field name="job">^payroll$|^orders$</field>
    <description>Backup: critical job $(job) failed.</description>
    <info>Means: Data that the business needs has no current backup.</info>
    <info>Check: Read the backup program's log for the cause.</info>
    <info>Do: Remove the cause, and run the job again today.</info>
  </rule>

  <!-- Three failures of one job within a day. -->
  <rule id="990104" level="12" frequency="3" timeframe="86400">
    <if_matched_sid>990102</if_matched_sid>
    <same_field>job</same_field>
    <description>Backup: job $(job) keeps failing.</description>
    <info>Means: A backup job has failed several times, so its data may be unprotected.</info>
    <info>Check: Find out when the job last succeeded.</info>
    <info>Do: Remove the cause, run the job again, and try to restore a file.</info>
  </rule>

</group>
