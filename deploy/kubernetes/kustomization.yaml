# kubectl apply -k deploy/kubernetes
resources: [skv.yaml]

# A changed file makes another ConfigMap, and the pods are restarted one by one.
configMapGenerator:
  - name: skv
    files: [node.conf]

# Where your cluster gets the image from.
images:
  - name: skv
    newName: registry.example/skv
    newTag: latest
