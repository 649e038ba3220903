# kubectl apply --server-side -k deploy/kubernetes && deploy/kubernetes/rollout.sh
resources: [skv.yaml]

# The number of nodes. Before you lower it, drain the pods with the highest numbers.
replicas:
  - { name: skv, count: 3 }

# A changed file makes another ConfigMap, which rollout.sh brings to the pods.
configMapGenerator:
  - name: skv
    files: [node.conf]

# Where your cluster gets the image from. Give every build a new tag: a pod that restarts must get the same program.
images:
  - name: skv
    newName: registry.example/skv
    newTag: build-1
