#!/usr/bin/env bash
# Prints the alert rules as a PrometheusRule for the Prometheus Operator:
#   deploy/kubernetes/prometheus-rule.sh | kubectl apply -f -
set -euo pipefail

cat <<'END'
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: skv
  labels: { app.kubernetes.io/name: skv }
spec:
END
sed 's/^./  &/' "$(dirname "$0")/../monitoring/alerts.yaml"
