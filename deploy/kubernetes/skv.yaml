# Gives each pod a DNS name, such as skv-0.skv-nodes. Pods use these names to find each other before they are ready.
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
# The service for clients. It routes to any pod that is ready.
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
  # The number of pods is set in kustomization.yaml. Pods start in parallel, because none is ready without a majority.
  podManagementPolicy: Parallel
  # A Kubernetes rolling update could stop a pod while another is down, which would lose the majority. rollout.sh
  # replaces the pods instead. The null clears the default from a StatefulSet that used rolling updates before.
  updateStrategy: { type: OnDelete, rollingUpdate: null }
  selector:
    matchLabels: { app.kubernetes.io/name: skv }
  template:
    metadata:
      labels: { app.kubernetes.io/name: skv }
    spec:
      # The preStop hook takes 5 s. The node needs up to 40 s: sharded-kv.node.hand-over-max, and 15 s to close.
      terminationGracePeriodSeconds: 50
      affinity:
        podAntiAffinity:
          # Run each pod on its own machine, so that one machine failure cannot take two of a group's three replicas.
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
          # There is no CPU limit, because a throttled node loses its leaderships.
          resources:
            requests: { cpu: 500m, memory: 1Gi }
            limits: { memory: 2Gi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          # Allows up to 5 minutes for a starting node to replay its Raft log.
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
          # The pause lets the service stop routing clients to this pod. On SIGTERM, other nodes take over its groups.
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
# Prevents rollout.sh and kubectl drain from stopping a ready pod while another pod is not ready.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: skv
spec:
  maxUnavailable: 1
  # A pod that is not ready can always be replaced. Otherwise two crashing pods would block the change that fixes them.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: { app.kubernetes.io/name: skv }
---
# Only pods in this namespace and in the namespace "monitoring" (for Prometheus) may reach the HTTP API, which has no
# TLS or login by default. Only the store's own pods may reach the other ports.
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
