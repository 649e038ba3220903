# Names the pods: skv-0.skv-nodes. They find each other by these names before they are ready.
apiVersion: v1
kind: Service
metadata:
  name: skv-nodes
  labels: { app.kubernetes.io/name: skv }
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app.kubernetes.io/name: skv }
  ports:
    - { name: http, port: 8080 }
    - { name: remoting, port: 9080 }
    - { name: links, port: 10080 }
---
# For clients: any pod that is ready.
apiVersion: v1
kind: Service
metadata:
  name: skv
  labels: { app.kubernetes.io/name: skv }
spec:
  selector: { app.kubernetes.io/name: skv }
  ports:
    - { name: http, port: 8080, targetPort: http }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: skv
  labels: { app.kubernetes.io/name: skv }
spec:
  serviceName: skv-nodes
  # The number of pods is in kustomization.yaml. They start together, because none is ready without a majority.
  podManagementPolicy: Parallel
  # Kubernetes' own rolling update would stop a pod while another is down, and so take the majority. rollout.sh replaces
  # the pods instead. The null removes the default from a StatefulSet that had rolling updates.
  updateStrategy: { type: OnDelete, rollingUpdate: null }
  selector:
    matchLabels: { app.kubernetes.io/name: skv }
  template:
    metadata:
      labels: { app.kubernetes.io/name: skv }
    spec:
      # preStop takes 5 s of it, and the node up to 15.
      terminationGracePeriodSeconds: 30
      affinity:
        podAntiAffinity:
          # One lost machine must not take two of a group's three replicas.
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: { app.kubernetes.io/name: skv }
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 1654
        runAsGroup: 1654
        fsGroup: 1654
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: skv
          image: skv
          ports:
            - { name: http, containerPort: 8080 }
            - { name: remoting, containerPort: 9080 }
            - { name: links, containerPort: 10080 }
          # No limit for the processor: a node that is held up loses its leaderships.
          resources:
            requests: { cpu: 500m, memory: 1Gi }
            limits: { memory: 2Gi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          # A node that starts reads its log first.
          startupProbe:
            httpGet: { path: /healthz/live, port: http }
            periodSeconds: 2
            failureThreshold: 150
          livenessProbe:
            httpGet: { path: /healthz/live, port: http }
            timeoutSeconds: 5
          readinessProbe:
            httpGet: { path: /healthz/ready, port: http }
            periodSeconds: 2
            timeoutSeconds: 5
          # Clients are sent elsewhere first. On SIGTERM other nodes take over its groups.
          lifecycle:
            preStop:
              exec: { command: [sleep, "5"] }
          volumeMounts:
            - { name: settings, mountPath: /etc/skv }
            - { name: data, mountPath: /var/lib/skv }
            - { name: temporary, mountPath: /tmp }
      volumes:
        - name: settings
          configMap: { name: skv }
        - name: temporary
          emptyDir: {}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 20Gi }
---
# Neither rollout.sh nor the drain of a machine can stop a pod while another is not ready.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: skv
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app.kubernetes.io/name: skv }
---
# HTTP has neither login nor encryption: pods of this namespace reach it, and a Prometheus in the namespace monitoring. The other ports are the nodes' own.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: skv
spec:
  podSelector:
    matchLabels: { app.kubernetes.io/name: skv }
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels: { app.kubernetes.io/name: skv }
      ports: [{ port: 9080 }, { port: 10080 }]
    - from:
        - podSelector: {}
        - namespaceSelector:
            matchLabels: { kubernetes.io/metadata.name: monitoring }
      ports: [{ port: 8080 }]
