apiVersion: v2
name: marmot
description: An application whose SQLite database Marmot replicates between its pods
type: application
version: 1.3.0
appVersion: 1.3.0
# Native sidecars are on by default from this version.
kubeVersion: ">=1.29.0-0"
