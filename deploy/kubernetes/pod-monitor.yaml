# With Prometheus' operator: kubectl apply -f deploy/kubernetes/pod-monitor.yaml
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: skv
spec:
  # The job is skv, as the alert rules expect.
  jobLabel: app.kubernetes.io/name
  selector:
    matchLabels: { app.kubernetes.io/name: skv }
  podMetricsEndpoints:
    - { port: http, interval: 15s }
