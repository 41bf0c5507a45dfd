# Copy templates/wait.yaml and the values into the chart that has the
# StatefulSet, or add this chart to its dependencies.
apiVersion: v2
name: etcdroll-wait
description: Makes helm upgrade and helm rollback wait until etcdroll has rolled out the StatefulSet
type: application
version: 0.1.0
