apiVersion: eventing.knative.dev/v1
kind: Broker
metadata:
  name: etcdroll
  annotations:
    eventing.knative.dev/broker.class: MTChannelBasedBroker
    # Without this, the broker answers a sender only after the function has handled the event. The broker reads this
    # annotation only when it is created. To change it later, also restart Knative's imc-dispatcher.
    messaging.knative.dev/async-handler: "true"
spec:
  delivery: &delivery
    retry: 5 # after 1, 2, 4, 8 and 16 seconds. In this time, the function can start on another node
    backoffPolicy: exponential
    backoffDelay: PT1S
    timeout: PT60S # the function needs at most 30 seconds. After a timeout, the broker sends the event again
    deadLetterSink:
      ref:
        apiVersion: v1
        kind: Service
        name: etcdroll-dead-letters
      uri: /dead-letters
