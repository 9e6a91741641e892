apiVersion: v2
name: openwit
description: The write path for logs, traces and metrics, as one node or as a cluster
version: 0.7.0-SNAPSHOT
appVersion: 0.7.0-SNAPSHOT
kubeVersion: ">=1.27.0-0"
