# The pods find each other under this name, before they are ready.
apiVersion: v1
kind: Service
metadata:
  name: shop-nodes
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app.kubernetes.io/name: shop }
  ports:
    - { name: remoting, port: 9080 }
---
# The service for customers. It routes to any pod that is ready.
apiVersion: v1
kind: Service
metadata:
  name: shop
spec:
  selector: { app.kubernetes.io/name: shop }
  ports:
    - { name: http, port: 80, targetPort: http }
---
# Never use the strategy Recreate, and never scale to zero: the pods' disks are the only copies of the data.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: shop
spec:
  replicas: 3
  # One pod at a time. With more than three pods, Kubernetes' default would stop several at once.
  strategy:
    rollingUpdate: { maxSurge: 1, maxUnavailable: 0 }
  selector:
    matchLabels: { app.kubernetes.io/name: shop }
  template:
    metadata:
      labels: { app.kubernetes.io/name: shop }
    spec:
      # Spreads each version's pods over the machines, so that one machine failure does not take two replicas.
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: DoNotSchedule
          # Otherwise a cordoned or tainted machine would count as an empty one, and pods would stay pending.
          nodeTaintsPolicy: Honor
          matchLabelKeys: [pod-template-hash]
          labelSelector:
            matchLabels: { app.kubernetes.io/name: shop }
      # 25 s to hand the data over, 10 s to close, and 5 s to spare.
      terminationGracePeriodSeconds: 40
      automountServiceAccountToken: false
      enableServiceLinks: false
      containers:
        - name: shop
          image: shop:1
          env:
            - { name: Urls, value: "http://*:8080" }
            - { name: Remote__HostName, valueFrom: { fieldRef: { fieldPath: status.podIP } } }
            - { name: Remote__Port, value: "9080" }
            - { name: Store__Bootstrap__Service, value: shop-nodes }
            - { name: Store__NodeName, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            # The store puts the replicas of a group on different machines.
            - { name: Store__Zone, valueFrom: { fieldRef: { fieldPath: spec.nodeName } } }
            - { name: Store__DataDirectory, value: /var/lib/shop/data }
            - { name: Store__Temporary, value: "true" }
            - { name: StopPause, value: "00:00:05" }
          ports:
            - { name: http, containerPort: 8080 }
            - { name: remoting, containerPort: 9080 }
            - { name: links, containerPort: 10080 }
          # There is no CPU limit, because a throttled node loses its leaderships. Request more storage than the
          # data takes, because a kubelet with a full disk first evicts the pods that exceed their request.
          resources:
            requests: { cpu: 500m, memory: 1Gi, ephemeral-storage: 4Gi }
            limits: { memory: 1Gi }
          startupProbe:
            httpGet: { path: /health/live, port: http }
            periodSeconds: 2
            failureThreshold: 150
          livenessProbe:
            httpGet: { path: /health/live, port: http }
            timeoutSeconds: 5
          # A new pod is ready only when the store can lose another pod. That is what paces a rollout.
          readinessProbe:
            httpGet: { path: /health, port: http }
            periodSeconds: 2
            timeoutSeconds: 5
          volumeMounts:
            - { name: data, mountPath: /var/lib/shop }
      volumes:
        # It survives a restart of the container, but not the end of the pod.
        - name: data
          emptyDir: {}
---
# Makes kubectl drain wait for a pod's successor to be ready before it evicts the next pod.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: shop
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app.kubernetes.io/name: shop }
---
# Only the shop's own pods may reach the ports of Akka.NET and of the store, which have no TLS or login here.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: shop
spec:
  podSelector:
    matchLabels: { app.kubernetes.io/name: shop }
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels: { app.kubernetes.io/name: shop }
    - ports: [{ port: 8080 }]
