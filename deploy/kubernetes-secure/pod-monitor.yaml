# For the Prometheus Operator: kubectl apply -f deploy/kubernetes-secure/pod-monitor.yaml
# The secret skv-monitor holds the token of a user with the role monitor.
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
    - port: http
      interval: 15s
      scheme: https
      authorization:
        credentials: { name: skv-monitor, key: token }
      # Prometheus connects to the pod's IP address, which the certificate does not name.
      tlsConfig:
        serverName: skv
        ca:
          secret: { name: skv-tls, key: authority.pem }
