apiVersion: v2
name: paddock
description: A ZooKeeper ensemble that grows and shrinks safely, and takes over a release of bitnami's chart
type: application
version: 0.14.0
appVersion: 0.14.0
kubeVersion: ">=1.30.0-0" # for a pause in preStop without a shell
keywords: [zookeeper]
annotations:
  licenses: Apache-2.0
