# In this field too, kustomize replaces $(ETCDROLL_NAMESPACE) by the namespace of etcdroll.
varReference:
- {kind: ValidatingWebhookConfiguration, path: webhooks/matchConditions/expression}
