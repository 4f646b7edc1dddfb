<!-- SPDX-License-Identifier: Apache-2.0 -->
<!-- For library.py. -->
<clickhouse>
  <zookeeper>
    <node><host>zk1</host><port>21810</port></node>
    <node><host>zk2</host><port>21810</port></node>
    <node><host>zk3</host><port>21810</port></node>
    <!-- Each reconnect abandons a session, and the test waits until it has expired. -->
    <session_timeout_ms>15000</session_timeout_ms>
    <!-- The default path has a server's UUID, which the library lacks. -->
    <sessions_path from_env="SESSIONS_PATH"/>
    <availability_zone_autodetect>false</availability_zone_autodetect>
  </zookeeper>
  <keeper_map_path_prefix>/maps</keeper_map_path_prefix>
  <logger><level>warning</level><console>true</console></logger>
  <placement><use_imds>0</use_imds></placement>
  <send_crash_reports><enabled>false</enabled></send_crash_reports>
</clickhouse>
