# `kubectl apply -k .` installs kubernetes.yaml together with the configuration and the keys.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [kubernetes.yaml]

# Change newName to the place in your registry where you have pushed the image of the Dockerfile.
images:
  - {name: bowline-desk, newName: bowline-desk}

configMapGenerator:
  - {name: desk-nodes, files: [containers.toml]}
  - {name: desk-public-keys, files: [keys/public.txt]}

secretGenerator:
  - {name: feed-key, files: [keys/feed.key]}
  - {name: strategy-1-key, files: [keys/strategy-1.key]}
  - {name: gateway-key, files: [keys/gateway.key]}
