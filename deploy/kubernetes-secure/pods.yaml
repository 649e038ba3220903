# What TLS changes in the pods of ../kubernetes/skv.yaml.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: skv
spec:
  template:
    spec:
      containers:
        - name: skv
          args: [node, --config, /etc/skv/secure.conf]
          # These are for skv commands that run inside the pod, such as the health check of rollout.sh.
          env:
            - { name: SKV_ADDRESS, value: "https://127.0.0.1:8080" }
            - { name: SKV_CACERT, value: /etc/skv-tls/authority.pem }
          # The probes need no login. They have no client certificate, so the nodes must not require one.
          startupProbe:
            httpGet: { scheme: HTTPS }
          livenessProbe:
            httpGet: { scheme: HTTPS }
          readinessProbe:
            httpGet: { scheme: HTTPS }
          volumeMounts:
            - { name: certificates, mountPath: /etc/skv-tls, readOnly: true }
      volumes:
        # The mode is 0440 in octal: only the pod's group can read the key.
        - name: certificates
          secret: { secretName: skv-tls, defaultMode: 288 }
