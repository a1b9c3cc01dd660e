<!--
  An example, which you can change or delete. Put your own decoders into another
  file of this directory, such as local_decoder.xml, on the master.

  It decodes lines such as

    Nov 22 03:10:44 db1 backup-job[812]: job payroll on db1: failed after 35 s
-->
<decoder name="backup-job">
  <program_name>^backup-job$</program_name>
</decoder>

<decoder name="backup-job-result">
  <parent>backup-job</parent>
  <regex>^job (\S+) on (\S+): (\w+)</regex>
  <order>job, system_name, status</order>
</decoder>
