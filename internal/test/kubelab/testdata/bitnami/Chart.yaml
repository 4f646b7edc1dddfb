apiVersion: v2
name: zookeeper
description: A stand-in for bitnami's chart 13, with its names, selector, claims, paths, user and variables
version: 13.8.8
