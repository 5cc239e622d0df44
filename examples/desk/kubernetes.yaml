# The nodes of containers.toml. Install it through kustomization.yaml, which adds the configuration and the keys.
# The Service has one port for each node. A named targetPort leads only to the pod that has a port of that name.
apiVersion: v1
kind: Service
metadata:
  name: desk-host
spec:
  selector: {app: desk}
  ports:
    - {name: feed, protocol: UDP, port: 7701, targetPort: feed}
    - {name: strategy-1, protocol: UDP, port: 7702, targetPort: strategy-1}
    - {name: gateway, protocol: UDP, port: 7704, targetPort: gateway}
---
# A StatefulSet never runs two pods at once, which would have the same name and key.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: feed
spec:
  serviceName: desk-host
  selector:
    matchLabels: {app: desk, node: feed}
  template:
    metadata:
      labels: {app: desk, node: feed}
    spec:
      securityContext: {runAsNonRoot: true, runAsUser: 65534, fsGroup: 65534, fsGroupChangePolicy: OnRootMismatch}
      containers:
        - name: node
          image: bowline-desk
          imagePullPolicy: IfNotPresent
          args: [feed]
          ports:
            - {name: feed, protocol: UDP, containerPort: 7727}
            - {name: metrics, containerPort: 9464}
          securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
          volumeMounts:
            - {name: nodes, mountPath: /desk/containers.toml, subPath: containers.toml}
            - {name: keys, mountPath: /desk/keys}
      volumes:
        - {name: nodes, configMap: {name: desk-nodes}}
        - name: keys
          projected:
            defaultMode: 0440
            sources: [configMap: {name: desk-public-keys}, secret: {name: feed-key}]
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: strategy-1
spec:
  serviceName: desk-host
  selector:
    matchLabels: {app: desk, node: strategy-1}
  template:
    metadata:
      labels: {app: desk, node: strategy-1}
    spec:
      securityContext: {runAsNonRoot: true, runAsUser: 65534, fsGroup: 65534, fsGroupChangePolicy: OnRootMismatch}
      containers:
        - name: node
          image: bowline-desk
          imagePullPolicy: IfNotPresent
          args: [strategy-1]
          ports:
            - {name: strategy-1, protocol: UDP, containerPort: 7727}
            - {name: metrics, containerPort: 9464}
          securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
          volumeMounts:
            - {name: nodes, mountPath: /desk/containers.toml, subPath: containers.toml}
            - {name: keys, mountPath: /desk/keys}
      volumes:
        - {name: nodes, configMap: {name: desk-nodes}}
        - name: keys
          projected:
            defaultMode: 0440
            sources: [configMap: {name: desk-public-keys}, secret: {name: strategy-1-key}]
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: gateway
spec:
  serviceName: desk-host
  selector:
    matchLabels: {app: desk, node: gateway}
  template:
    metadata:
      labels: {app: desk, node: gateway}
    spec:
      securityContext: {runAsNonRoot: true, runAsUser: 65534, fsGroup: 65534, fsGroupChangePolicy: OnRootMismatch}
      containers:
        - name: node
          image: bowline-desk
          imagePullPolicy: IfNotPresent
          args: [gateway]
          ports:
            - {name: gateway, protocol: UDP, containerPort: 7727}
            - {name: metrics, containerPort: 9464}
          securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
          volumeMounts:
            - {name: nodes, mountPath: /desk/containers.toml, subPath: containers.toml}
            - {name: keys, mountPath: /desk/keys}
            - {name: journals, mountPath: /desk/journals}
      volumes:
        - {name: nodes, configMap: {name: desk-nodes}}
        - name: keys
          projected:
            defaultMode: 0440
            sources: [configMap: {name: desk-public-keys}, secret: {name: gateway-key}]
  volumeClaimTemplates:
    - metadata: {name: journals}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 1Gi}}
