<?xml version="1.0" encoding="UTF-8"?>
<!-- SPDX-License-Identifier: Apache-2.0 -->
<!-- For ClickHouse 18.16, the version in Debian 12. -->
<yandex>
  <logger><level>information</level><console>true</console></logger>
  <listen_host>0.0.0.0</listen_host>
  <http_port>8123</http_port>
  <tcp_port>9000</tcp_port>
  <interserver_http_host from_env="HOSTNAME"/>
  <interserver_http_port>9009</interserver_http_port>
  <path>clickhouse/</path>
  <mark_cache_size>16777216</mark_cache_size>
  <macros><replica from_env="HOSTNAME"/></macros>
  <zookeeper>
    <node><host>zk1</host><port>21810</port></node>
    <node><host>zk2</host><port>21810</port></node>
    <node><host>zk3</host><port>21810</port></node>
  </zookeeper>
  <profiles><default/></profiles>
  <quotas><default/></quotas>
  <users>
    <default>
      <password/>
      <networks><ip>10.0.0.0/16</ip><ip>127.0.0.1</ip></networks>
      <profile>default</profile>
      <quota>default</quota>
    </default>
  </users>
</yandex>
