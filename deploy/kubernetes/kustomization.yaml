# kubectl apply --server-side -k deploy/kubernetes && deploy/kubernetes/rollout.sh
resources: [skv.yaml]

# The number of nodes. Before you lower it, drain the pods with the highest numbers.
replicas:
  - { name: skv, count: 3 }

# Changing the file creates a new ConfigMap. Run rollout.sh to restart the pods with it.
configMapGenerator:
  - name: skv
    files: [node.conf]

# The registry and tag of your image. Give every build a new tag, so that a restarted pod runs the same version.
images:
  - name: skv
    newName: registry.example/skv
    newTag: build-1
