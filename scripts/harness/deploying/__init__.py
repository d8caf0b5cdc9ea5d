"""The Helm chart and the Kubernetes examples, checked without a Kubernetes cluster."""
