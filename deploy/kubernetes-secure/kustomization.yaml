# The manifests of ../kubernetes with TLS. The image and the number of nodes are still set there.
# Create the secret skv-tls first, as src/docs/deploying.md shows. Then:
# kubectl apply --server-side -k deploy/kubernetes-secure && deploy/kubernetes/rollout.sh
resources: [../kubernetes]

configMapGenerator:
  - name: skv
    behavior: merge
    files: [secure.conf, tls.conf]

patches:
  - path: pods.yaml
