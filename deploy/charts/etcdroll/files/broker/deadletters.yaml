# The broker sends the events that it cannot deliver to the trigger. The trigger logs them, and counts them in the
# metric etcdroll_dead_letters_total. Without this Service, the Broker and its Triggers do not become Ready.
apiVersion: v1
kind: Service
metadata:
  name: etcdroll-dead-letters
  labels:
    app.kubernetes.io/part-of: etcdroll
spec:
  selector:
    app.kubernetes.io/name: etcdroll-trigger
  publishNotReadyAddresses: true # a trigger that cannot reach the broker still receives these events
  ports:
  - name: http
    port: 80
    targetPort: http
