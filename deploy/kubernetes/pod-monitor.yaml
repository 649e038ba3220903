# For the Prometheus Operator: kubectl apply -f deploy/kubernetes/pod-monitor.yaml
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: skv
spec:
  # This names the job skv, which the alert rules expect.
  jobLabel: app.kubernetes.io/name
  selector:
    matchLabels: { app.kubernetes.io/name: skv }
  podMetricsEndpoints:
    - { port: http, interval: 15s }
