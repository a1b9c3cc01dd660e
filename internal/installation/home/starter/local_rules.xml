<!--
  Rules of this cluster. Edit them on the master: every worker has the change a
  moment later. Identifiers from 100000 to 120000 are yours.

  The rules below are examples. They belong to local_decoder.xml, which
  decodes lines such as

    Nov 22 03:10:44 db1 backup-job[812]: job payroll on db1: failed after 35 s
-->
<group name="local,backup,">

  <!-- Parent of the rules below; raises no alert itself. -->
  <rule id="100100" level="0">
    <decoded_as>backup-job</decoded_as>
    <description>Backup: message of a job.</description>
  </rule>

  <rule id="100101" level="3">
    <if_sid>100100</if_sid>
    <status>^ok$</status>
    <description>Backup: job $(job) done.</description>
  </rule>

  <rule id="100102" level="7">
    <if_sid>100100</if_sid>
    <status>^failed$</status>
    <description>Backup: job $(job) failed.</description>
  </rule>

  <!-- Jobs that are named in etc/lists/backup-critical. -->
  <rule id="100103" level="10">
    <if_sid>100102</if_sid>
    <list field="job" lookup="match_key">etc/lists/backup-critical</list>
    <description>Backup: critical job $(job) failed.</description>
  </rule>

  <!-- Three failures of one job within a day. -->
  <rule id="100104" level="12" frequency="3" timeframe="86400">
    <if_matched_sid>100102</if_matched_sid>
    <same_field>job</same_field>
    <description>Backup: job $(job) keeps failing.</description>
  </rule>

</group>
